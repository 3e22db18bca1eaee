// Finds out whether every broker of the cluster has the features of Kafka 4.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "coord/registration/registration_watch.h"
#include "coord/session/zookeeper_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/scope.h"

namespace quokka {

// The children of this znode are broker ids. A broker is listed if, when it last ran, all
// registered brokers supported the features of Kafka 4.
inline constexpr std::string_view kKafka4Brokers = "/cluster/quokka_kafka4_brokers";

// Judges the registrations of the brokers. A broker that is down but holds replicas counts too,
// because it becomes a leader or a coordinator again when it returns. Its registration is gone, so
// every broker records what it has seen below kKafka4Brokers. The coordination subsystem owns this
// object and calls it on the session's loop.
class Kafka4Support {
 public:
  // Receives each change: a clause that names a broker without the features, or an empty string.
  using Report = Function<void(std::string obstacle)>;

  // The session and the view outlive it.
  Kafka4Support(ZookeeperSession& session, const ViewHolder& view, Report report);

  void on_registrations(const Registrations& registrations);
  // Follows the replicas in the view, and retries a failed read. Call it regularly.
  void tick();

 private:
  void read_records();
  void finish(const std::set<std::string>& recorded);
  void record(const std::string& id, bool has_features);
  std::string find_obstacle(const ClusterView& view) const;
  void conclude();

  ZookeeperSession& session_;
  const ViewHolder& view_;
  Report report_;
  std::map<std::string, std::string> latest_;  // like registered_, for the round in progress
  Scope round_scope_;                          // restarts with each round
  bool needs_retry_ = false;

  // The results of the last complete round, by broker id.
  bool has_results_ = false;
  std::map<std::string, std::string> registered_;  // the obstacle, or an empty string
  std::set<std::string> supporting_;               // registered or not
  uint64_t view_revision_ = 0;
  std::optional<std::string> obstacle_;  // as last reported
};

}  // namespace quokka
