#include "tools/commands/remote/store_verification.h"

#include <gmock/gmock.h>

#include <sstream>

#include "tools/commands/remote/store_listing.h"
#include "tools/commands/remote/testing/sample_store.h"

namespace quokka {
namespace {

using ::testing::HasSubstr;

class StoreVerification : public ::testing::Test, public SampleStore {
 protected:
  std::string verified(int64_t problems, VerifyDepth depth = VerifyDepth::content) {
    std::ostringstream out;
    EXPECT_EQ(*verify_store(store, {{}, depth, false, now}, out), problems) << out.str();
    return out.str();
  }

  WallTime now{};
};

TEST_F(StoreVerification, TheListingHasEveryIdOfAName) {
  topic.id = Uuid{3, 3};
  put_topic(topic);
  std::ostringstream out;
  ASSERT_TRUE(list_store(store, {}, out).ok());
  EXPECT_THAT(out.str(), HasSubstr("belongs to the cluster old"));
  EXPECT_THAT(out.str(), HasSubstr(topic.id.str()));
  EXPECT_THAT(out.str(), ::testing::ContainsRegex("\n0 +0 +4 +4 +312 +19[67]"));
  EXPECT_EQ(list_store(store, {{"other"}}, out).code(), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  remove(remote_layout::kMarkerKey);
  EXPECT_EQ(list_store(store, {}, out).code(), kMissingObject);
}

TEST_F(StoreVerification, UnreferencedObjectsAreNoProblem) {
  put(key_at(9), "abc");
  EXPECT_THAT(verified(0), HasSubstr("1 unreferenced object with 3 bytes"));
}

TEST_F(StoreVerification, AManifestThatIsOlderThanTheObjectsIsFound) {
  const Manifest old = manifest;
  const auto put_back = [&] { put(remote_layout::manifest_key(folder), encode_manifest(old)); };
  append(batch());
  put_back();
  verified(0);
  now = {3'600'000};
  EXPECT_THAT(verified(1), HasSubstr("older than the objects"));
  now = {};
  append(batch());
  put_back();
  EXPECT_THAT(verified(1), HasSubstr("quokka remote repair --topic t"));
}

TEST_F(StoreVerification, AnUploadThatNoRepairCanListGetsOtherAdvice) {
  upload(name_at(4), batch());
  put(key_at(4), "?");
  now = {3'600'000};
  EXPECT_THAT(verified(1), HasSubstr("--end-offset"));
}

TEST_F(StoreVerification, RecordsThatConsumersCannotReadAreFound) {
  store.set_archived(key_at(0));
  EXPECT_THAT(verified(1), HasSubstr(key_at(0) + " is archived"));
  store.set_archived(key_at(0), false);
  manifest.segments[0] = gap_segment(Offset(2), Offset(3));
  // An earlier release has bridged lost offsets with an empty segment.
  manifest.segments[1] = upload(name_at(3), "");
  commit();
  EXPECT_THAT(verified(1), HasSubstr("offsets 2 to 3 are missing"));
}

TEST_F(StoreVerification, AListingWithoutAManifestFails) {
  remove(remote_layout::manifest_key(folder));
  std::ostringstream out;
  EXPECT_FALSE(list_store(store, {}, out).ok());
}

TEST_F(StoreVerification, TheLossOrChangeOfAnyObjectIsFound) {
  for (const auto& [key, content] : store.objects()) {
    if (key == remote_layout::kMarkerKey) continue;
    remove(key);
    EXPECT_THAT(verified(1, VerifyDepth::listing), HasSubstr(key + " is missing"));
    put(key, content.substr(0, content.size() - 1) + "?");
    EXPECT_THAT(verified(1), HasSubstr(key));
    put(key, content);
  }
}

TEST_F(StoreVerification, GapsAndWrongSummariesAreFound) {
  ++manifest.pages[0].bytes;
  commit();
  EXPECT_THAT(verified(1, VerifyDepth::listing), HasSubstr("does not match its summary"));
  manifest.segments.erase(manifest.segments.begin());
  commit();
  EXPECT_THAT(verified(1, VerifyDepth::listing), HasSubstr("has a gap"));
}

TEST_F(StoreVerification, BatchesThatWereDamagedBeforeTheUploadAreFound) {
  for (const size_t bytes : {size_t{10}, size_t{17} << 20}) {
    append(batch(bytes));
    std::string damaged = batch(bytes);
    damaged.back() = '?';
    append(damaged);
  }
  append(batch().substr(0, 40));
  append(batch() + batch());
  verified(0, VerifyDepth::listing);
  EXPECT_THAT(verified(4), HasSubstr(key_at(7) + " has a wrong CRC"));
}

TEST_F(StoreVerification, TheObjectsOfASupersededManifestAreChecked) {
  const RemoteName name{Offset(0), Offset(4), LeaderEpoch(8), 1};
  put(remote_layout::object_key(folder, name, remote_layout::kSuperseded),
      encode_manifest(manifest));
  manifest.superseded.push_back({name, Offset(0), name.end});
  manifest.segments.pop_back();
  manifest.end = Offset(3);
  commit();
  EXPECT_THAT(verified(0), ::testing::Not(HasSubstr("unreferenced")));
  remove(key_at(3));
  EXPECT_THAT(verified(1), HasSubstr("(superseded)"));
}

TEST_F(StoreVerification, AnOutageIsNoDamage) {
  store.set_fault([](std::string_view operation, const std::string&) {
    return operation == "read" ? MemoryObjectStore::Fault::fail : MemoryObjectStore::Fault::none;
  });
  std::ostringstream out;
  EXPECT_EQ(verify_store(store, {{}, VerifyDepth::content}, out).code(),
            ErrorCode::NETWORK_EXCEPTION);
}

TEST(LiveVerification, RetentionAndDeletionAtAnyMomentRaiseNoAlarm) {
  for (const bool deletes : {false, true}) {
    bool has_acted = true;
    for (int call = 0; std::exchange(has_acted, false); ++call) {
      SampleStore sample;
      sample.before_call(call, [&] {
        has_acted = true;
        if (!deletes) return sample.expire_and_upload();
        sample.remove(remote_layout::topic_key("t", sample.topic.id));
        sample.remove(remote_layout::manifest_key(sample.folder));
        sample.remove(sample.key_at(3));
      });
      std::ostringstream out;
      EXPECT_EQ(*verify_store(sample.store, {{}, VerifyDepth::content}, out), 0) << out.str();
    }
  }
}

}  // namespace
}  // namespace quokka
