// The page that people open in a browser, and the JSON pages that it reads: /api/cluster,
// /api/topics and /api/history.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/admin/admin_endpoint.h"
#include "broker/insight/broker_figures.h"
#include "coord/causes/cluster_summary.h"
#include "protocol/base/function.h"
#include "protocol/base/mutex.h"

namespace quokka {

class ReplicaTable;

// By topic.
using TopicRates = std::map<std::string, Traffic::TopicRate, std::less<>>;

// The broker owns it. The pages run on the thread of the admin endpoint.
class Dashboard {
 public:
  static constexpr size_t kRowsShown = 50,
                          kRowsMax = 1000;  // of topics or partitions in one answer

  struct Ports {
    BrokerId self;
    std::string cluster_id;
    const ViewHolder& view;
    const ReplicaTable* replicas;  // nullptr: only leaders and replicas are told of a partition
    // Asks all brokers what they did since then. `done` runs on any thread.
    std::function<void(WallTime after, Function<void(const std::vector<BrokerFigures>&)> done)>
        ask_figures;
    std::function<WallTime()> wall_now;
  };
  // What `ports` refers to outlives this, and this outlives the answers that are under way.
  explicit Dashboard(Ports ports) : ports_(std::move(ports)) {}

  void add_to(std::map<std::string, AdminEndpoint::Page>& pages);

 private:
  AdminAnswer cluster(const std::string& query);
  AdminAnswer topics(const std::string& query);
  AdminAnswer partitions_of(const std::string& topic_name, size_t rows_max) const;
  AdminAnswer history(const std::string& query);
  // Counts the cluster anew only after its metadata changed: with many topics that takes
  // milliseconds, and every open page asks every few seconds.
  const ClusterSummary& summary();

  const Ports ports_;
  std::unique_ptr<const ClusterSummary> summary_;
  Mutex mutex_;
  std::shared_ptr<const TopicRates> rates_ GUARDED_BY(mutex_) =
      std::make_shared<const TopicRates>();  // as brokers told them last
};

}  // namespace quokka
