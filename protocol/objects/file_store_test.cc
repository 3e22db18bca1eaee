#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>

#include "protocol/base/testing/config_files.h"
#include "protocol/objects/open_store.h"
#include "protocol/objects/store_directory.h"
#include "protocol/objects/testing/store_contract.h"

namespace quokka::test {

struct InDirectory {
  std::shared_ptr<ObjectStore> open(const std::string& below = "/") const {
    return open_object_store({{kStoreUrlKey, "file://" + files.directory() + below}}).value();
  }

  ConfigFiles files;
};

INSTANTIATE_TYPED_TEST_SUITE_P(File, StoreContract, InDirectory);

namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::StartsWith;

using FileStore = StoreContract<InDirectory>;

TEST_F(FileStore, NeverCreatesItsRoot) {
  const auto unmounted = maker.open("/mount");
  EXPECT_THAT(errors_of_all_calls(*unmounted, "a/b"),
              Each(AllOf(StartsWith("INVALID_CONFIG"), HasSubstr("/mount does not exist"))));
  EXPECT_TRUE(std::filesystem::is_empty(maker.files.directory()));
  std::filesystem::create_directory(maker.files.directory() + "/mount");
  EXPECT_THAT(errors_of_all_calls(*unmounted, "a/b"), Each(""));
}

TEST_F(FileStore, KeepsItsRootWhenTheLastObjectGoes) {
  put_all({"a/b/c"});
  EXPECT_TRUE(store->remove(ObjectKeys{"a/b/c"}));
  EXPECT_TRUE(std::filesystem::is_empty(maker.files.directory()));
}

TEST_F(FileStore, AConditionalWriteDisplacesAPausedWriterOfItsKeyOnly) {
  const std::string same = maker.files.write("a/.~0123456789abcdef~m", "paused");
  const std::string other = maker.files.write("a/.~0123456789abcdef~mm", "paused");
  EXPECT_TRUE(store->put_if("a/m", bytes_of("new"), "").value());
  EXPECT_FALSE(std::filesystem::exists(same));
  EXPECT_TRUE(std::filesystem::exists(other));
}

TEST_F(FileStore, AnUploadIsHiddenAndFailsOnceItIsAborted) {
  const auto abort_meanwhile = [this](int64_t, MutableBytes) {
    EXPECT_EQ(listed_keys(*store, {"a/b/"}), ObjectKeys());
    EXPECT_EQ(unfinished_uploads(*store, "x/"), ObjectKeys());
    EXPECT_EQ(unfinished_uploads(*store, ""), ObjectKeys{"a/b/c"});
    EXPECT_EQ(unfinished_uploads(*store, "a/"), ObjectKeys{"a/b/c"});
    return store->abort_uploads("a/", [](const std::string&) { return true; });
  };
  EXPECT_THAT(error_text(store->put("a/b/c", {1, abort_meanwhile})), HasSubstr("was aborted"));
  EXPECT_TRUE(std::filesystem::is_empty(maker.files.directory()));
}

TEST_F(FileStore, WritersSurviveTheRemovalOfTheirEmptyFolder) {
  const auto churn = [this](const std::string& key) {
    for (int round = 0; round < 30; ++round) {
      put_all({key});
      EXPECT_EQ(error_text(store->remove({&key, 1})), "");
    }
  };
  std::thread other(churn, "a/b/c/1");
  churn("a/b/c/2");
  other.join();
}

TEST_F(FileStore, CloseEndsAnUploadAndAllLaterCalls) {
  const auto close_meanwhile = [this](int64_t, MutableBytes) {
    store->close();
    return Status();
  };
  EXPECT_THAT(error_text(store->put("a", {10 << 20, close_meanwhile})), HasSubstr("is closed"));
  EXPECT_THAT(errors_of_all_calls(*store, "a"), Each(HasSubstr("is closed")));
}

// Opening a FIFO waits for a writer, as a call on a hard NFS mount waits for the server.
TEST_F(FileStore, ACallThatHangsTimesOut) {
  const std::string path = maker.files.directory() + "/a";
  ASSERT_EQ(::mkfifo(path.c_str(), 0600), 0);
  store =
      open_object_store({{kStoreUrlKey, store->url()}, {"quokka.remote.storage.timeout.ms", "50"}})
          .value();
  const auto hangs = AllOf(StartsWith("NETWORK_EXCEPTION"), HasSubstr("does not respond"));
  EXPECT_THAT(object_text(*store, "a"), hangs);
  EXPECT_THAT(range_text(*store, "a", 0, 1), hangs);
  store.reset();
  const StoreFile writer(::open(path.c_str(), O_RDWR));
}

TEST(OpenObjectStore, RejectsOtherUrlsWithoutQuotingThem) {
  EXPECT_EQ(open_object_store({}).code(), ErrorCode::INVALID_CONFIG);
  for (const char* url : {"", "/mnt/a", "file://relative", "file:///", "s3://", "gs://u:hunter2@b"})
    EXPECT_EQ(error_text(open_object_store({{kStoreUrlKey, url}})),
              "INVALID_CONFIG: quokka.remote.storage.url must be s3://bucket/prefix or "
              "file:///absolute/directory");
}

}  // namespace
}  // namespace quokka::test
