// Serves /api/records: records of one partition, from an offset, from a time, or the newest.
#pragma once

#include <memory>

#include "broker/admin/admin_endpoint.h"
#include "broker/admin/records_gate.h"
#include "broker/dashboard/cluster_queries.h"

namespace quokka {

// Admits a request, and then reads from the partition's leader as a read_committed consumer without
// a group would. DetailPages owns it and calls it on the loop. Decompression runs on the pool.
class RecordsPage {
 public:
  static constexpr size_t kRecordsShown = 50, kRecordsMax = 500;
  static constexpr size_t kReadsMax = 4;  // in progress at once
  // No further fetch begins after this time.
  static constexpr Duration kReadTimeMax = Duration::seconds(4);

  RecordsPage(ClusterQueries& queries, const RecordViewerConfig& config)
      : queries_(queries), gate_(config) {}

  RecordsGate::Access access() const { return gate_.access(); }
  void serve(const AdminRequest& request, const std::shared_ptr<LateAnswer>& response);

 private:
  void read(const AdminRequest& request, const std::shared_ptr<LateAnswer>& response);

  ClusterQueries& queries_;
  RecordsGate gate_;
  size_t reads_ = 0;
};

}  // namespace quokka
