// A real S3 server for tests: SeaweedFS on free ports of 127.0.0.1, with one empty bucket.
// real-stores.sh sets QUOKKA_S3_SERVER to select minio or ceph instead.
//
//   if (!S3Server::is_installed()) GTEST_SKIP() << S3Server::kMissing;
//   S3Server s3;
//   LocalCluster cluster({.keys = s3.configs("prefix")});
#pragma once

#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"
#include "protocol/base/testing/config_files.h"
#include "protocol/objects/open_store.h"

namespace quokka {

// The server and its files go with the object. A start that fails throws std::runtime_error.
class S3Server {
 public:
  static constexpr const char* kMissing =
      "SeaweedFS is missing. scripts/check.sh --all installs it into build/";
  // Only MinIO and Ceph have this key for SSE-KMS.
  static constexpr const char* kKmsKey = "test-key";

  // seaweedfs, minio or ceph.
  static std::string kind();
  static bool is_installed();

  // Returns when the bucket can be written and read, which takes SeaweedFS about 18 seconds.
  S3Server();
  ~S3Server();

  // The URL of a prefix in the bucket, the endpoint and the credentials.
  StoreConfigs configs(const std::string& prefix) const;

  // Limits the bucket to 1 KiB. It works only with MinIO and Ceph.
  Status set_small_quota() const;

  // An outage in which requests get no response. The server carries them out when it resumes.
  void pause() { child_.pause(); }
  void resume() { child_.resume(); }
  // An outage in which connections are rejected. start() takes as long as the first start.
  void kill() { child_.kill(); }
  void start();

 private:
  void prepare_seaweedfs();
  void wait_for(const std::function<Status()>& step);

  const ConfigFiles files_;
  const int s3_port_;
  const std::string bucket_;  // It is unique, because all gateways of Ceph share their buckets.
  std::vector<std::string> command_;
  std::vector<std::string> sockets_;  // SeaweedFS has no option for these paths, and leaves them.
  Child child_;
};

}  // namespace quokka
