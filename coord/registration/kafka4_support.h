// Finds out whether every broker of the cluster has the features of Kafka 4.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "coord/session/zookeeper_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/scope.h"

namespace quokka {

// The children of this znode are broker ids. A broker is listed if, when it last ran, all
// registered brokers supported the features of Kafka 4.
inline constexpr std::string_view kKafka4Brokers = "/cluster/quokka_kafka4_brokers";

// Watches the registrations of the brokers. A broker that is down but holds replicas counts too,
// because it becomes a leader or a coordinator again when it returns. Its registration is gone, so
// every broker records what it has seen below kKafka4Brokers. The coordination subsystem owns this
// object and calls it on the session's loop.
class Kafka4Support final : public ZookeeperListener {
 public:
  // Receives each change: a clause that names a broker without the features, or an empty string.
  using Report = Function<void(std::string obstacle)>;
  // Receives the JSON of all registrations by broker id, each time that they have been read.
  using Observer = Function<void(const std::map<std::string, std::string>&)>;

  // The session and the view outlive it.
  Kafka4Support(ZookeeperSession& session, const ViewHolder& view, Report report);
  ~Kafka4Support();
  Kafka4Support(const Kafka4Support&) = delete;
  Kafka4Support& operator=(const Kafka4Support&) = delete;

  void set_observer(Observer observer) { observer_ = std::move(observer); }
  void start() { read_all(); }
  // Follows the replicas in the view, and retries a failed read. Call it regularly.
  void tick();
  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  struct Round;

  void read_all();
  void read_registration(const std::shared_ptr<Round>& round, const std::string& id);
  bool is_usable(ZkOutcome outcome);
  void finish(const Round& round);
  void record(const std::string& id, bool has_features);
  std::string find_obstacle(const ClusterView& view) const;
  void conclude();

  ZookeeperSession& session_;
  const ViewHolder& view_;
  Report report_;
  Observer observer_;
  Scope round_scope_;  // restarts with each round of reads
  bool needs_retry_ = false;

  // The results of the last complete round, by broker id.
  bool has_results_ = false;
  std::map<std::string, std::string> registered_;  // the obstacle, or an empty string
  std::set<std::string> supporting_;               // registered or not
  uint64_t view_revision_ = 0;
  std::optional<std::string> obstacle_;  // as last reported
};

}  // namespace quokka
