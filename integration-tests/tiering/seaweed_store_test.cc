// The S3 client against a real server.
#include <list>

#include "integration-tests/tiering/seaweed_server.h"
#include "protocol/objects/s3/multipart_upload.h"
#include "protocol/objects/s3/s3_store.h"
#include "protocol/objects/testing/store_contract.h"

namespace quokka::test {

// The tests of a process share one server, and each has a prefix of its own.
struct InSeaweed {
  static constexpr bool kListsFoldersLoosely = true;

  static SeaweedServer& server() {
    static SeaweedServer shared;
    return shared;
  }

  std::shared_ptr<ObjectStore> open() {
    if (!SeaweedServer::is_installed()) return nullptr;
    static int opened = 0;
    configs = server().configs("contract/" + std::to_string(++opened));
    settings = *parse_s3_settings(configs, [](const char*) { return nullptr; });
    settings.keys_per_request_max = 3;
    return std::make_shared<S3ObjectStore>(settings);
  }

  std::shared_ptr<ObjectStore> open_with(const std::string& key, const std::string& value) const {
    StoreConfigs changed = configs;
    changed[std::string(kStoreKeyPrefix) + key] = value;
    return open_object_store(changed).value();
  }

  StoreConfigs configs;
  S3Settings settings;
};

INSTANTIATE_TYPED_TEST_SUITE_P(Seaweed, StoreContract, InSeaweed);

namespace seaweed_store {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

using SeaweedStore = StoreContract<InSeaweed>;

TEST_F(SeaweedStore, NamesAWrongSecret) {
  EXPECT_THAT(errors_of_all_calls(*maker.open_with("secret.access.key", "hunter2"), "a"),
              Each(AllOf(StartsWith("INVALID_CONFIG"), HasSubstr("check the secret access key"),
                         Not(HasSubstr("hunter2")))));
}

TEST_F(SeaweedStore, NamesAWrongBucket) {
  const auto mistyped = maker.open_with("url", "s3://mistyped/prefix");
  EXPECT_THAT(errors_of_all_calls(*mistyped, "a"), Each(StartsWith("INVALID_CONFIG")));
  EXPECT_THAT(object_text(*mistyped, "a"), HasSubstr("NoSuchBucket"));
}

// SeaweedFS 4.18 accepts a CRC32C header without checking it.
TEST_F(SeaweedStore, TheServerDetectsADamagedBodyByItsMd5) {
  maker.settings.checksum = S3Checksum::md5;
  S3Client client(maker.settings);
  S3Request request{
      .key = "a", .http = client.with_checksum("PUT", bytes_of("intact")), .attempts_max = 1};
  EXPECT_EQ(error_text(client.send(request)), "");
  request.http.body = bytes_of("broken");
  EXPECT_THAT(error_text(client.send(request)), HasSubstr("Digest"));
}

TEST_F(SeaweedStore, AbortsOnlyTheAbandonedUploadsOfAFolder) {
  S3Client client(maker.settings);
  std::list<MultipartUpload> uploads;
  for (const char* key : {"t/live", "t/1", "t/2", "t/a/3", "t/a/b/4", "u/5"}) {
    ASSERT_TRUE(uploads.emplace_back(client, key).begin());
    ASSERT_TRUE(uploads.back().add_part(bytes_of("part")));
  }
  EXPECT_TRUE(store->abort_uploads("t/", [](const std::string& key) { return key != "t/live"; }));
  EXPECT_EQ(unfinished_uploads(*store, ""), (ObjectKeys{"t/live", "u/5"}));
  EXPECT_TRUE(uploads.front().complete());
  EXPECT_EQ(std::next(uploads.begin())->complete().code(), ErrorCode::NETWORK_EXCEPTION);
  EXPECT_EQ(listed_keys(*store, {"t/"}), ObjectKeys{"t/live"});
}

TEST_F(SeaweedStore, FailsDuringAnOutageAndRecovers) {
  put_all({"kept"});
  InSeaweed::server().pause();
  EXPECT_THAT(object_text(*maker.open_with("timeout.ms", "100"), "kept"), StartsWith("NETWORK"));
  InSeaweed::server().resume();
  EXPECT_EQ(object_text(*store, "kept"), "kept");
  InSeaweed::server().kill();
  EXPECT_THAT(object_text(*store, "kept"), StartsWith("NETWORK"));
  InSeaweed::server().start();
  EXPECT_EQ(object_text(*store, "kept"), "kept");
}

}  // namespace seaweed_store
}  // namespace quokka::test
