// A real S3 server for tests: SeaweedFS on free ports of 127.0.0.1, with one empty bucket.
//
//   if (!SeaweedServer::is_installed()) GTEST_SKIP() << SeaweedServer::kMissing;
//   SeaweedServer s3;
//   LocalCluster cluster({.keys = s3.configs("prefix")});
#pragma once

#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"
#include "protocol/base/testing/config_files.h"
#include "protocol/objects/open_store.h"

namespace quokka {

// The server and its files go with the object. A start that fails throws std::runtime_error.
class SeaweedServer {
 public:
  static constexpr const char* kMissing =
      "SeaweedFS is missing. scripts/check.sh --all installs it into build/";
  static constexpr const char* kSecret = "seaweed-test-secret";

  static bool is_installed();

  // Returns when the bucket can be written and read, which takes about 18 seconds.
  SeaweedServer();
  ~SeaweedServer();

  // The URL of a prefix in the bucket, the endpoint and the credentials.
  StoreConfigs configs(const std::string& prefix) const;

  // An outage in which requests get no response. The server carries them out when it resumes.
  void pause() { child_.pause(); }
  void resume() { child_.resume(); }
  // An outage in which connections are rejected. start() takes as long as the first start.
  void kill() { child_.kill(); }
  void start();

 private:
  void wait_for(const std::function<Status()>& step);

  const ConfigFiles files_;
  const int s3_port_;
  std::vector<std::string> command_;
  std::vector<std::string> sockets_;  // SeaweedFS has no option for these paths, and leaves them.
  Child child_;
};

}  // namespace quokka
