#include "protocol/objects/store_probe.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/objects/testing/memory_store.h"
#include "protocol/objects/testing/store_calls.h"

namespace quokka::test {
namespace store_probe {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

// `defect` is a part of the message with which the probe must reject the store.
struct DefectiveStore : MemoryObjectStore {
  explicit DefectiveStore(std::string_view named) : defect(named) {}

  Result<std::optional<std::string>> put_if(const std::string& key, Bytes content,
                                            const std::string& expected) override {
    const std::string condition = expected.empty() ? "If-None-Match" : "If-Match";
    if (defect == "rejects " + condition) return std::optional<std::string>();
    if (defect == "does not return") return std::optional<std::string>("version");
    const std::string current = get(key, 100).value().value_or(VersionedObject()).version;
    if (defect == "carries out" && current != expected) {
      EXPECT_TRUE(put(key, body_of(content)));
      return std::optional<std::string>();
    }
    return MemoryObjectStore::put_if(key, content,
                                     defect == "ignores " + condition ? current : expected);
  }
  Result<bool> read(const std::string& key, int64_t position, MutableBytes into) override {
    return MemoryObjectStore::read(key, defect == "wrong bytes" ? 0 : position, into);
  }
  Status list(const ListQuery& query, const Visitor& visit) override {
    return defect == "does not list" ? Status() : MemoryObjectStore::list(query, visit);
  }
  Status remove(std::span<const std::string> keys) override {
    if (defect == "denied") return invalid_config("denied");
    return defect == "after its deletion" ? Status() : MemoryObjectStore::remove(keys);
  }

  const std::string defect;
};

TEST(StoreProbe, NamesEachDefectAndLeavesNothing) {
  for (const char* defect :
       {"rejects If-None-Match", "rejects If-Match", "ignores If-None-Match", "ignores If-Match",
        "does not return", "carries out", "wrong bytes", "does not list", "denied"}) {
    DefectiveStore store(defect);
    EXPECT_THAT(error_text(probe_store(store)),
                AllOf(StartsWith("INVALID_CONFIG"), HasSubstr(defect)));
    EXPECT_TRUE(store.objects().empty()) << defect;
  }
}

TEST(StoreProbe, DoesNotFillAStoreThatIgnoresDeletions) {
  DefectiveStore store("after its deletion");
  for (int run = 0; run < 300; ++run)
    ASSERT_THAT(error_text(probe_store(store)), HasSubstr(store.defect));
  EXPECT_EQ(store.objects().size(), 256U);
}

TEST(StoreProbe, AnOutageAtAnyStepIsNoDefect) {
  using Fault = MemoryObjectStore::Fault;
  for (int step = 0;; ++step) {
    MemoryObjectStore store;
    int left = step;
    store.set_fault([&left](std::string_view, const std::string&) {
      return left-- == 0 ? Fault::lose_response : Fault::none;
    });
    const Status status = probe_store(store);
    ASSERT_EQ(status.code(), left < 0 ? ErrorCode::NETWORK_EXCEPTION : ErrorCode::NONE) << step;
    if (status) break;
  }
}

}  // namespace store_probe
}  // namespace quokka::test
