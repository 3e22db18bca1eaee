// The S3 client against a real server.
#include <list>

#include "integration-tests/tiering/s3_server.h"
#include "protocol/objects/s3/multipart_upload.h"
#include "protocol/objects/s3/s3_store.h"
#include "protocol/objects/testing/store_contract.h"

namespace quokka::test {

// The tests of a process share one server, and each has a prefix of its own.
struct OnS3Server {
  static constexpr bool kListsFoldersLoosely = true;

  static S3Server& server() {
    static S3Server shared;
    return shared;
  }

  std::shared_ptr<ObjectStore> open() {
    if (!S3Server::is_installed()) return nullptr;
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

INSTANTIATE_TYPED_TEST_SUITE_P(S3Server, StoreContract, OnS3Server);

namespace s3_contract {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

using S3ServerStore = StoreContract<OnS3Server>;

TEST_F(S3ServerStore, NamesAWrongSecret) {
  EXPECT_THAT(errors_of_all_calls(*maker.open_with("secret.access.key", "hunter2"), "a"),
              Each(AllOf(StartsWith("INVALID_CONFIG"), HasSubstr("check the secret access key"),
                         Not(HasSubstr("hunter2")))));
}

TEST_F(S3ServerStore, NamesAWrongBucket) {
  const auto mistyped = maker.open_with("url", "s3://mistyped/prefix");
  EXPECT_THAT(errors_of_all_calls(*mistyped, "a"), Each(StartsWith("INVALID_CONFIG")));
  EXPECT_THAT(object_text(*mistyped, "a"), HasSubstr("NoSuchBucket"));
}

TEST_F(S3ServerStore, EncryptsWithAKmsKey) {
  if (S3Server::kind() == "seaweedfs") GTEST_SKIP() << "The server has no KMS";
  maker.configs["quokka.remote.storage.sse"] = "aws:kms";
  const auto encrypting = maker.open_with("sse.kms.key.id", S3Server::kKmsKey);
  EXPECT_EQ(error_text(probe_store(*encrypting)), "");
  const std::string large(17 << 20, 'x');
  EXPECT_EQ(error_text(put_text(*encrypting, "large", large)), "");
  const auto response =
      S3Client(maker.settings).send({.key = "large", .http = {.body_bytes_max = large.size()}});
  EXPECT_EQ(response.value().http.header("x-amz-server-side-encryption"), "aws:kms");
  EXPECT_TRUE(response.value().http.body == large);
  EXPECT_NE(error_text(probe_store(*maker.open_with("sse.kms.key.id", "no-such-key"))), "");
}

TEST(S3ServerQuota, AFullBucketStillServesReadsAndDeletions) {
  if (S3Server::kind() == "seaweedfs") GTEST_SKIP() << "The server has no quotas for this user";
  const S3Server server;
  const auto store = open_object_store(server.configs("full")).value();
  ASSERT_EQ(error_text(put_text(*store, "kept", "kept")), "");
  ASSERT_EQ(error_text(server.set_small_quota()), "");
  const Status written = put_text(*store, "more", std::string(64 << 10, 'x'));
  EXPECT_EQ(written.code(), kStoreFull) << error_text(written);
  EXPECT_EQ(object_text(*store, "kept"), "kept");
  EXPECT_EQ(error_text(store->remove(ObjectKeys{"kept"})), "");
  EXPECT_EQ(listed_keys(*store, {""}), ObjectKeys());
}

TEST_F(S3ServerStore, AbortsOnlyTheAbandonedUploadsOfAFolder) {
  if (S3Server::kind() == "minio")
    GTEST_SKIP() << "MinIO lists no uploads by folder, and expires them itself";
  S3Client client(maker.settings);
  std::list<MultipartUpload> uploads;
  for (const char* key : {"t/live", "t/1", "t/2", "t/a/3", "t/a/b/4", "u/5"}) {
    ASSERT_TRUE(uploads.emplace_back(client, key, client.checksum()).begin());
    ASSERT_TRUE(uploads.back().add_part(bytes_of("part")));
  }
  EXPECT_TRUE(store->abort_uploads("t/", [](const std::string& key) { return key != "t/live"; }));
  EXPECT_EQ(unfinished_uploads(*store, ""), (ObjectKeys{"t/live", "u/5"}));
  EXPECT_TRUE(uploads.front().complete());
  EXPECT_EQ(std::next(uploads.begin())->complete().code(), ErrorCode::NETWORK_EXCEPTION);
  EXPECT_EQ(listed_keys(*store, {"t/"}), ObjectKeys{"t/live"});
}

TEST_F(S3ServerStore, FailsDuringAnOutageAndRecovers) {
  put_all({"kept"});
  OnS3Server::server().pause();
  EXPECT_THAT(object_text(*maker.open_with("timeout.ms", "100"), "kept"), StartsWith("NETWORK"));
  OnS3Server::server().resume();
  EXPECT_EQ(object_text(*store, "kept"), "kept");
  OnS3Server::server().kill();
  EXPECT_THAT(object_text(*store, "kept"), StartsWith("NETWORK"));
  OnS3Server::server().start();
  EXPECT_EQ(object_text(*store, "kept"), "kept");
}

}  // namespace s3_contract
}  // namespace quokka::test
