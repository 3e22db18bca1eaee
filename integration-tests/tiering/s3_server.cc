#include "integration-tests/tiering/s3_server.h"

#include <unistd.h>

#include <cstdlib>
#include <stdexcept>

#include "integration-tests/cluster/local_cluster.h"
#include "protocol/base/hex_text.h"
#include "protocol/objects/s3/s3_store.h"
#include "protocol/security/crypto.h"

namespace quokka {
namespace {

constexpr const char* kS3Secret = "s3-test-secret";
constexpr const char* kWeedProgram = "build/seaweedfs/bin/weed";
// The tests do not use the administrator, because its writes would create a mistyped bucket.
constexpr const char* kIdentities = R"({"identities": [
    {"name": "admin", "actions": ["Admin"],
     "credentials": [{"accessKey": "admin", "secretKey": "s3-test-secret"}]},
    {"name": "test", "actions": ["Read", "Write", "List"],
     "credentials": [{"accessKey": "test", "secretKey": "s3-test-secret"}]}]})";

S3Settings s3_settings_of(const StoreConfigs& configs) {
  return *parse_s3_settings(configs, [](const char*) { return nullptr; });
}

}  // namespace

std::string S3Server::kind() {
  const char* const chosen = std::getenv("QUOKKA_S3_SERVER");
  return chosen == nullptr ? "seaweedfs" : chosen;
}

bool S3Server::is_installed() { return kind() != "seaweedfs" || ::access(kWeedProgram, X_OK) == 0; }

S3Server::S3Server() : s3_port_(free_port()), bucket_("archive-" + lower_hex(random_bytes(4))) {
  if (kind() == "seaweedfs")
    prepare_seaweedfs();
  else
    command_ = {"integration-tests/tiering/real-stores.sh", "serve", kind(), files_.directory(),
                std::to_string(s3_port_)};
  start();
}

void S3Server::prepare_seaweedfs() {
  const std::string identities = files_.write("s3.json", kIdentities);
  const std::string& directory = files_.directory();
  // Without -ip, SeaweedFS binds to the machine's outer address.
  command_ = {kWeedProgram,
              "-logtostderr",
              "server",
              "-dir=" + directory,
              "-ip=127.0.0.1",
              "-ip.bind=127.0.0.1",
              "-master.telemetry=false",
              "-master.electionTimeout=1s",
              "-volume.max=100",
              "-volume.minFreeSpace=0",
              "-filer.localSocket=" + directory + "/filer.sock",
              "-s3",
              "-s3.config=" + identities,
              "-s3.localSocket=" + directory + "/s3.sock",

              "-s3.port.iceberg=0"};
  for (const std::string part : {"master", "volume", "filer", "s3"}) {
    const std::string grpc_port = std::to_string(free_port());
    command_.push_back("-" + part +
                       ".port=" + std::to_string(part == "s3" ? s3_port_ : free_port()));
    command_.push_back("-" + part + ".port.grpc=" + grpc_port);
    sockets_.push_back("/tmp/seaweedfs-" + part + "-grpc-" + grpc_port + ".sock");
  }
}

S3Server::~S3Server() {
  child_.kill();
  for (const std::string& path : sockets_) ::unlink(path.c_str());
}

StoreConfigs S3Server::configs(const std::string& prefix) const {
  return {{kStoreUrlKey, "s3://" + bucket_ + "/" + prefix},
          {"quokka.remote.storage.endpoint", "http://127.0.0.1:" + std::to_string(s3_port_)},
          {"quokka.remote.storage.region", "us-east-1"},
          {"quokka.remote.storage.access.key.id", "test"},
          {"quokka.remote.storage.secret.access.key", kS3Secret}};
}

// The admin APIs of both servers take requests that are signed as for S3.
Status S3Server::set_small_quota() const {
  S3Settings settings = s3_settings_of(configs(""));
  settings.bucket_url = "http://127.0.0.1:" + std::to_string(s3_port_);
  S3Request request{"admin/bucket", {{"bucket", bucket_}, {"quota", ""}, {"uid", "test"}}};
  std::string_view quota = R"({"enabled": true, "max_size": 1024, "max_objects": -1})";
  if (kind() == "minio") {
    request.key = "minio/admin/v3/set-bucket-quota";
    quota = R"({"quota": 1024, "size": 1024, "quotatype": "hard"})";
  }
  request.http = S3Client::with_checksum("PUT", bytes_of(quota), S3Checksum::md5);
  if (kind() == "minio") request.http.headers.clear();
  const Result<S3Response> response = S3Client(settings).send(request);
  return response ? Status() : response.error();
}

void S3Server::start() {
  child_.start(command_, files_.directory() + "/server.log");
  S3Settings settings = s3_settings_of(configs("ready"));
  if (kind() == "seaweedfs") settings.credentials = AwsKeys{"admin", kS3Secret};
  settings.first_backoff = Duration::millis(1);
  wait_for([&settings] {
    const auto created = S3Client(settings).send(
        {.http = {"PUT"}, .expected_errors = {"BucketAlreadyExists", "BucketAlreadyOwnedByYou"}});
    return created ? Status() : created.error();
  });
  // After a start, SeaweedFS holds back writes for 15 seconds, but may let the first one pass.
  S3ObjectStore store(settings);
  std::vector<uint8_t> probe(64 << 10);
  for (int write = 0; write < 2; ++write)
    wait_for([&] { return store.put("probe", body_of(probe)); });
  wait_for([&] {
    const Result<bool> found = store.read("probe", 0, probe);
    return found ? Status() : found.error();
  });
}

void S3Server::wait_for(const std::function<Status()>& step) {
  Status status;
  eventually_slowly(LocalCluster::ready_timeout_ms, [&] {
    status = step();
    return status.ok() || !child_.runs();
  });
  if (!status)
    throw std::runtime_error(kind() + " did not start: " + status.error().message + "\n" +
                             child_.last_lines());
}

}  // namespace quokka
