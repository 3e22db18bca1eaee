#include "tools/cli/old_zookeeper.h"

#include <vector>

#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/client/host_port.h"
#include "tools/cli/zookeeper_session.h"

namespace quokka {
namespace {

constexpr int16_t kPlaintext = 0;

// Collects the plaintext addresses of all registered brokers.
class Lookup {
 public:
  explicit Lookup(ZookeeperSession& session) : session_(session) {}

  void start() {
    session_.get_children(std::string(znodes::kBrokerIds), Watch::no,
                          [this](ZkOutcome outcome, std::vector<std::string> ids, const ZnodeStat&) { on_ids(outcome, std::move(ids)); });
  }

  bool done = false;
  std::string servers;
  std::string problem;

 private:
  void on_ids(ZkOutcome outcome, std::vector<std::string> ids) {
    problem = outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node ? "no broker with a plaintext listener is registered there"
                                                                        : "cannot list the brokers: " + std::string(name(outcome));
    waiting_ = ids.size();
    done = ids.empty();
    for (const std::string& id : ids) {
      session_.get(znodes::child_path(znodes::kBrokerIds, id), Watch::no, [this, id](ZkOutcome, ZnodeData data, const ZnodeStat&) {
        if (data) add(BrokerId(static_cast<int32_t>(std::strtol(id.c_str(), nullptr, 10))), *data);
        done = --waiting_ == 0;
      });
    }
  }

  void add(BrokerId id, const std::string& json) {
    const auto broker = znodes::parse_broker(id, json);
    if (!broker.ok()) return;
    for (const Endpoint& endpoint : broker->endpoints) {
      if (endpoint.security_protocol != kPlaintext) continue;
      servers += (servers.empty() ? "" : ",") + HostPort{endpoint.host, static_cast<uint16_t>(endpoint.port)}.str();
      return;
    }
  }

  ZookeeperSession& session_;
  size_t waiting_ = 0;
};

}  // namespace

Result<std::string> servers_registered_in(const std::string& ensemble) {
  const Result<std::unique_ptr<ToolSession>> zookeeper = ToolSession::open(ensemble);
  if (!zookeeper) return zookeeper.error();
  Lookup lookup((*zookeeper)->session());
  lookup.start();
  if (const Status answered = (*zookeeper)->wait([&lookup] { return lookup.done; }); !answered) return answered.error();
  if (lookup.servers.empty()) return Error{ErrorCode::NETWORK_EXCEPTION, "--zookeeper " + ensemble + ": " + lookup.problem};
  return lookup.servers;
}

Result<std::string> servers_of(const Options& options) {
  if (const auto servers = options.text("bootstrap-server")) return *servers;
  if (const auto ensemble = options.text("zookeeper")) return servers_registered_in(*ensemble);
  if (const auto servers = options.text("broker-list")) return *servers;
  return invalid_request("Missing required argument \"[bootstrap-server]\"");
}

}  // namespace quokka
