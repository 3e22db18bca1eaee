#include "protocol/objects/testing/memory_store.h"

#include "protocol/objects/testing/store_contract.h"

namespace quokka::test {

struct InMemory {
  static std::shared_ptr<ObjectStore> open() { return std::make_shared<MemoryObjectStore>(); }
};

INSTANTIATE_TYPED_TEST_SUITE_P(Memory, StoreContract, InMemory);

namespace {

using Fault = MemoryObjectStore::Fault;

void inject(MemoryObjectStore& store, Fault fault) {
  store.set_fault([fault](std::string_view, const std::string&) { return fault; });
}

TEST(MemoryStore, AFailureDropsAWriteAndALostResponseDoesNot) {
  MemoryObjectStore store;
  inject(store, Fault::fail);
  EXPECT_THAT(errors_of_all_calls(store, "a"), ::testing::Each(::testing::StartsWith("NETWORK")));
  EXPECT_TRUE(store.objects().empty());
  inject(store, Fault::lose_response);
  EXPECT_FALSE(put_text(store, "a", "1"));
  EXPECT_EQ(store.objects().at("a"), "1");
  EXPECT_EQ(store.calls("put"), 2u);
}

TEST(MemoryStore, ADelayedWriteChecksItsConditionWhenItIsApplied) {
  MemoryObjectStore store;
  inject(store, Fault::delay);
  EXPECT_FALSE(store.put_if("a", bytes_of("late"), ""));
  EXPECT_FALSE(store.put_if("b", bytes_of("late"), ""));
  EXPECT_FALSE(store.remove(ObjectKeys{"c"}));
  store.set_fault(nullptr);
  for (const char* key : {"a", "c"}) EXPECT_TRUE(store.put_if(key, bytes_of("early"), "").value());
  store.apply_delayed();
  EXPECT_EQ(store.objects(), (std::map<std::string, std::string>{{"a", "early"}, {"b", "late"}}));
}

TEST(MemoryStore, AFullStoreRejectsOnlyWrites) {
  MemoryObjectStore store;
  store.set_full(true);
  const auto is_full = ::testing::StartsWith(std::string(name(kStoreFull)));
  EXPECT_THAT(errors_of_all_calls(store, "a"),
              ::testing::ElementsAre("", "", "", "", "", is_full, is_full));
}

TEST(MemoryStore, TheFaultChooserMayCallTheStore) {
  MemoryObjectStore store;
  store.set_fault([&store](std::string_view operation, const std::string& key) {
    return operation == "put" || put_text(store, key, "rival") ? Fault::none : Fault::fail;
  });
  EXPECT_FALSE(store.put_if("a", bytes_of("mine"), "").value());
}

}  // namespace
}  // namespace quokka::test
