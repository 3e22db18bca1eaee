// The tests that every object store must pass. Instantiate them with a type that has
// `std::shared_ptr<ObjectStore> open()`, which returns an empty store, or nullptr to skip the test.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <thread>

#include "protocol/objects/store_probe.h"
#include "protocol/objects/testing/store_calls.h"

namespace quokka::test {

template <class Maker>
class StoreContract : public ::testing::Test {
 protected:
  // SeaweedFS lists a folder for a while after its last object has gone, and assigns folders to
  // pages by their names without the '/'.
  static constexpr bool kIsLoose = requires { Maker::kListsFoldersLoosely; };

  void SetUp() override {
    store = maker.open();
    if (store == nullptr) GTEST_SKIP() << "The store's server is not installed";
  }

  void put_all(const ObjectKeys& keys) {
    for (const std::string& key : keys) ASSERT_EQ(error_text(put_text(*store, key, key)), "");
  }

  Maker maker;
  std::shared_ptr<ObjectStore> store;
};

TYPED_TEST_SUITE_P(StoreContract);

TYPED_TEST_P(StoreContract, PassesTheProbe) {
  EXPECT_EQ(error_text(probe_store(*this->store)), "");
  EXPECT_EQ(listed_keys(*this->store, {kProbeFolder}), ObjectKeys());
  EXPECT_EQ(unfinished_uploads(*this->store, ""), ObjectKeys());
}

TYPED_TEST_P(StoreContract, CreatesAndReplacesObjects) {
  ObjectStore& objects = *this->store;
  EXPECT_EQ(object_text(objects, "a/b"), "absent");
  for (const char* content : {"first", "", "<Error><Code>NoSuchKey</Code></Error>"}) {
    EXPECT_EQ(error_text(put_text(objects, "a/b", content)), "");
    EXPECT_EQ(object_text(objects, "a/b"), content);
  }
}

TYPED_TEST_P(StoreContract, LimitsTheSizeOfAGet) {
  this->put_all({"12345"});
  EXPECT_TRUE(this->store->get("12345", 5));
  EXPECT_EQ(this->store->get("12345", 4).code(), ErrorCode::CORRUPT_MESSAGE);
  EXPECT_FALSE(this->store->get("other", 0).value());
}

TYPED_TEST_P(StoreContract, ReadsRanges) {
  ObjectStore& objects = *this->store;
  const std::string key = "0123456789";
  this->put_all({key});
  EXPECT_EQ(range_text(objects, key, 0, 10), key);
  EXPECT_EQ(range_text(objects, key, 3, 4), "3456");
  EXPECT_EQ(range_text(objects, key, 9, 1), "9");
  EXPECT_EQ(range_text(objects, key, 10, 0), "");
  EXPECT_EQ(range_text(objects, "other", 0, 1), "absent");
  EXPECT_EQ(range_text(objects, "other", 0, 0), "absent");
  for (const int64_t position : {0, 9, 10, 50})
    EXPECT_THAT(range_text(objects, key, position, 11), ::testing::StartsWith("CORRUPT_MESSAGE"))
        << position;
}

TYPED_TEST_P(StoreContract, ReadsEachByteOfALargeBodyOnce) {
  ASSERT_EQ(error_text(probe_store(*this->store)), "");  // It chooses the checksum of the parts.
  // The period is a prime, so that a misplaced part changes the content.
  std::string content = "0123456789abcdefg";
  while (content.size() < 17 << 20) content += content;
  int64_t next = 0;
  const ObjectBody body{std::ssize(content), [&](int64_t position, MutableBytes into) {
                          EXPECT_EQ(position, next);
                          next += std::ssize(into);
                          return body_of(bytes_of(content)).read(position, into);
                        }};
  ASSERT_EQ(error_text(this->store->put("large", body)), "");
  EXPECT_EQ(next, body.bytes);
  EXPECT_TRUE(range_text(*this->store, "large", 0, content.size()) == content);
}

TYPED_TEST_P(StoreContract, ACancelledUploadLeavesNothing) {
  this->put_all({"old"});
  for (const int64_t bytes : {10, 17 << 20}) {
    const ObjectBody body{bytes, [bytes](int64_t position, MutableBytes into) -> Status {
                            std::memset(into.data(), 'x', into.size());
                            if (position + std::ssize(into) < bytes) return {};
                            return Error{ErrorCode::KAFKA_STORAGE_ERROR, "bad disk"};
                          }};
    EXPECT_EQ(error_text(this->store->put("old", body)), "KAFKA_STORAGE_ERROR: bad disk");
  }
  EXPECT_EQ(object_text(*this->store, "old"), "old");
  EXPECT_EQ(unfinished_uploads(*this->store, ""), ObjectKeys());
}

TYPED_TEST_P(StoreContract, WritesOnlyOverTheExpectedVersion) {
  ObjectStore& objects = *this->store;
  const std::string first = objects.put_if("a/m", bytes_of("1"), "").value().value();
  EXPECT_EQ(objects.get("a/m", 10).value().value().version, first);
  EXPECT_FALSE(objects.put_if("a/m", bytes_of("x"), "").value());
  EXPECT_NE(objects.put_if("a/m", bytes_of("2"), first).value().value(), first);
  EXPECT_FALSE(objects.put_if("a/m", bytes_of("x"), first).value());
  EXPECT_EQ(object_text(objects, "a/m"), "2");
  EXPECT_FALSE(objects.put_if("b/m", bytes_of("x"), first).value());
  EXPECT_EQ(listed_keys(objects, {""}), ObjectKeys{"a/"});
}

TYPED_TEST_P(StoreContract, RacingWritersLoseNoUpdate) {
  ObjectStore& objects = *this->store;
  const auto append_ten_times = [&objects](char letter) {
    for (int written = 0; written < 10;) {
      const VersionedObject seen = objects.get("a/m", 100).value().value_or(VersionedObject());
      const auto version = objects.put_if("a/m", bytes_of(seen.content + letter), seen.version);
      ASSERT_EQ(error_text(version), "");
      if (*version) ++written;
    }
  };
  std::vector<std::thread> writers;
  for (const char letter : {'a', 'b', 'c', 'd'}) writers.emplace_back(append_ten_times, letter);
  for (std::thread& writer : writers) writer.join();
  EXPECT_THAT(object_text(objects, "a/m"), ::testing::SizeIs(40));
}

TYPED_TEST_P(StoreContract, ListsOneFolderInTheOrderOfKeys) {
  ObjectStore& objects = *this->store;
  this->put_all({"t/e", "t/b/1", "t/b/2/3", "t/a", "t/d/1", "t/c", "t/f", "t/g", "tt"});
  EXPECT_EQ(listed_keys(objects, {""}), (ObjectKeys{"t/", "tt"}));
  EXPECT_EQ(listed_keys(objects, {"t/"}),
            (ObjectKeys{"t/a", "t/b/", "t/c", "t/d/", "t/e", "t/f", "t/g"}));
  for (const char* start : {"t/b/", "t/bb"})
    EXPECT_EQ(listed_keys(objects, {"t/", start}),
              (ObjectKeys{"t/c", "t/d/", "t/e", "t/f", "t/g"}));
  EXPECT_EQ(listed_keys(objects, {"t/", "t/e"}), (ObjectKeys{"t/f", "t/g"}));
  EXPECT_EQ(listed_keys(objects, {"t/", "t/g"}), ObjectKeys());
  EXPECT_EQ(listed_keys(objects, {"none/"}), ObjectKeys());
}

// '-' sorts before '/', so the order of the keys differs from that of the folders' names.
TYPED_TEST_P(StoreContract, ListsFoldersWhoseNamesArePrefixesOfEachOther) {
  this->put_all({"t/1/x", "t/2/x", "t/a/x", "t/a-b/x", "t/a.c/x", "t/b/x"});
  ObjectKeys listed = listed_keys(*this->store, {"t/"});
  if (TestFixture::kIsLoose) std::ranges::sort(listed);
  EXPECT_EQ(listed, (ObjectKeys{"t/1/", "t/2/", "t/a-b/", "t/a.c/", "t/a/", "t/b/"}));
}

TYPED_TEST_P(StoreContract, AVisitorMayDeleteAndStop) {
  this->put_all({"t/1", "t/22", "t/3", "t/4", "t/5", "t/6"});
  EXPECT_TRUE(this->store->list({"t/"}, [this](const ListedObject& object) {
    EXPECT_EQ(object.bytes, std::ssize(object.key));
    EXPECT_GE(object.modified_ms, 0);
    EXPECT_TRUE(this->store->remove({&object.key, 1}));
    return object.key != "t/5";
  }));
  EXPECT_EQ(listed_keys(*this->store, {"t/"}), ObjectKeys{"t/6"});
}

TYPED_TEST_P(StoreContract, RemovesObjectsAndTheirFolders) {
  ObjectStore& objects = *this->store;
  this->put_all({"a/b/1", "a/b/2", "a/3", "c/4", "c/5"});
  EXPECT_TRUE(objects.remove({}));
  EXPECT_EQ(error_text(objects.remove(ObjectKeys{"a/b/1", "x/y", "a/b/2", "a/3", "c/4"})), "");
  EXPECT_EQ(object_text(objects, "a/b/2"), "absent");
  EXPECT_EQ(listed_keys(objects, {"c/"}), ObjectKeys{"c/5"});
  if (TestFixture::kIsLoose) return;
  EXPECT_EQ(listed_keys(objects, {""}), ObjectKeys{"c/"});
}

TYPED_TEST_P(StoreContract, KeepsUnusualKeys) {
  const std::string folder = ".a..b/" + std::string(249, 't') + "/";
  const ObjectKeys keys = {folder + ".dot", folder + "a b+c%20&<d>?#=", folder + "größe"};
  this->put_all(keys);
  EXPECT_EQ(listed_keys(*this->store, {""}), ObjectKeys{".a..b/"});
  EXPECT_EQ(listed_keys(*this->store, {folder}), keys);
  for (const std::string& key : keys) EXPECT_EQ(object_text(*this->store, key), key);
  EXPECT_TRUE(this->store->remove(keys));
  EXPECT_EQ(listed_keys(*this->store, {folder}), ObjectKeys());
}

TYPED_TEST_P(StoreContract, RejectsInvalidKeys) {
  for (const char* key : {"../a", "a/../b", "a/./b", "a//b", "a/", "a\nb", "a/.~b", ""})
    EXPECT_THAT(errors_of_all_calls(*this->store, key),
                ::testing::Each(::testing::EndsWith("is invalid")))
        << key;
}

REGISTER_TYPED_TEST_SUITE_P(StoreContract, PassesTheProbe, CreatesAndReplacesObjects,
                            LimitsTheSizeOfAGet, ReadsRanges, ReadsEachByteOfALargeBodyOnce,
                            ACancelledUploadLeavesNothing, WritesOnlyOverTheExpectedVersion,
                            RacingWritersLoseNoUpdate, ListsOneFolderInTheOrderOfKeys,
                            ListsFoldersWhoseNamesArePrefixesOfEachOther, AVisitorMayDeleteAndStop,
                            RemovesObjectsAndTheirFolders, KeepsUnusualKeys, RejectsInvalidKeys);

}  // namespace quokka::test
