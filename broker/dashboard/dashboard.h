// The page that people open in a browser, and the JSON pages that it reads: /api/cluster,
// /api/topics and /api/history.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/admin/admin_endpoint.h"
#include "broker/insight/broker_figures.h"
#include "broker/insight/last_endpoints.h"
#include "coord/causes/cluster_summary.h"
#include "protocol/base/function.h"
#include "protocol/base/mutex.h"

namespace quokka {

class ReplicaTable;

// The key is the topic name.
using TopicRates = std::map<std::string, Traffic::TopicRate, std::less<>>;

// The broker owns it. The pages run on the thread of the admin endpoint.
class Dashboard {
 public:
  struct Ports {
    BrokerId self;
    std::string cluster_id;
    const ViewHolder& view;
    const ReplicaTable* replicas;  // if nullptr, partitions are shown without offsets and sizes
    // Requests the metric samples since `after` from all brokers. `done` runs on any thread.
    std::function<void(WallTime after, Function<void(const std::vector<BrokerFigures>&)> done)>
        ask_figures;
    std::function<WallTime()> wall_now;
    MinInsyncReplicasOf min_insync_replicas;
    const LastEndpoints& last_endpoints;
  };
  // The objects in `ports` must outlive the dashboard, and the dashboard its pending responses.
  explicit Dashboard(Ports ports) : ports_(std::move(ports)) {}

  void add_to(std::map<std::string, AdminEndpoint::Page>& pages);

 private:
  AdminAnswer cluster(const std::string& query);
  AdminAnswer topics(const std::string& query);
  AdminAnswer partitions_of(const std::string& topic_name, size_t rows_max) const;
  AdminAnswer history(const std::string& query);
  // Asks all brokers for their per-topic throughput in the background, if the cached rates are old.
  // Returns true if the cached rates are recent and cover all topics of all live brokers.
  bool refresh_rates() EXCLUDES(mutex_);
  void keep_rates(const std::vector<BrokerFigures>& told) EXCLUDES(mutex_);
  // The summary of a healthy cluster is recomputed only after the metadata has changed. With many
  // topics that takes milliseconds, and every open page polls every few seconds.
  const ClusterSummary& summary();

  const Ports ports_;
  std::unique_ptr<const ClusterSummary> summary_;
  std::optional<WallTime> rates_asked_at_;
  Mutex mutex_;
  std::shared_ptr<const TopicRates> rates_ GUARDED_BY(mutex_) =
      std::make_shared<const TopicRates>();
  std::optional<WallTime> complete_rates_at_ GUARDED_BY(mutex_);  // nullopt if some are missing
};

}  // namespace quokka
