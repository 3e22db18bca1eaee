#include "integration-tests/tiering/seaweed_server.h"

#include <unistd.h>

#include <stdexcept>

#include "integration-tests/cluster/local_cluster.h"
#include "protocol/objects/s3/s3_store.h"

namespace quokka {
namespace {

constexpr const char* kWeedProgram = "build/seaweedfs/bin/weed";
// The tests do not use the administrator, because its writes would create a mistyped bucket.
constexpr const char* kIdentities = R"({"identities": [
    {"name": "admin", "actions": ["Admin"],
     "credentials": [{"accessKey": "admin", "secretKey": "seaweed-test-secret"}]},
    {"name": "test", "actions": ["Read", "Write", "List"],
     "credentials": [{"accessKey": "test", "secretKey": "seaweed-test-secret"}]}]})";

}  // namespace

bool SeaweedServer::is_installed() { return ::access(kWeedProgram, X_OK) == 0; }

SeaweedServer::SeaweedServer() : s3_port_(free_port()) {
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
  start();
}

SeaweedServer::~SeaweedServer() {
  child_.kill();
  for (const std::string& path : sockets_) ::unlink(path.c_str());
}

StoreConfigs SeaweedServer::configs(const std::string& prefix) const {
  return {{kStoreUrlKey, "s3://archive/" + prefix},
          {"quokka.remote.storage.endpoint", "http://127.0.0.1:" + std::to_string(s3_port_)},
          {"quokka.remote.storage.region", "us-east-1"},
          {"quokka.remote.storage.access.key.id", "test"},
          {"quokka.remote.storage.secret.access.key", kSecret}};
}

void SeaweedServer::start() {
  child_.start(command_, files_.directory() + "/weed.log");
  S3Settings settings = *parse_s3_settings(configs("ready"), [](const char*) { return nullptr; });
  settings.credentials = AwsKeys{"admin", kSecret};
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

void SeaweedServer::wait_for(const std::function<Status()>& step) {
  Status status;
  eventually_slowly(LocalCluster::ready_timeout_ms, [&] {
    status = step();
    return status.ok() || !child_.runs();
  });
  if (!status)
    throw std::runtime_error("SeaweedFS did not start: " + status.error().message + "\n" +
                             child_.last_lines());
}

}  // namespace quokka
