// The requests that the dashboard's detail pages send to brokers and to ZooKeeper.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/dashboard/broker_permissions.h"
#include "broker/dashboard/page_ports.h"
#include "broker/peers/leader_offsets.h"
#include "broker/request/gathering.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/fetch.h"

namespace quokka {

// Sends requests as an ordinary client on the inter-broker listener, also to this broker, in
// versions that Apache Kafka 2.1 supports. None of them changes anything. The message of each error
// is a sentence for the page. DetailPages owns it, and calls it on the loop. Callbacks run there.
class ClusterQueries {
 public:
  static constexpr Duration kTimeout = Duration::millis(1500);
  // A leader waits up to 2 s for records that are not in the page cache.
  static constexpr Duration kFetchTimeout = Duration::millis(2200);

  struct OffsetQuery {
    BrokerId leader;
    std::string topic;
    std::vector<PartitionIndex> partitions;
    int64_t timestamp = OffsetLookup::kLatest;
    bool is_read_committed = false;
  };
  using TakeOffset = std::function<void(PartitionIndex, const Result<Offset>&)>;
  using TakeLogDirs = std::function<void(const Result<const DescribeLogDirsResponse*>&)>;
  struct Fetched {
    Answer<FetchResponse> response;  // has one partition, without an error
    const auto& partition() const { return response->responses[0].partitions[0]; }
  };

  ClusterQueries(const PagePorts& ports, const LinkSettings& link);

  const PagePorts& ports() const { return ports_; }
  // Fails if the brokers are known to lack the permission to read the topic.
  Status check_readable(const std::string& topic) const;

  // Calls `take` for each partition. The offset is -1 if no record is as new as the timestamp.
  void list_offsets(const OffsetQuery& query, Gathering& gathering, TakeOffset take);
  // Describes the replicas of one topic. The response is valid only during the call of `take`.
  void describe_replicas(BrokerId broker, const std::string& topic,
                         const std::vector<PartitionIndex>& partitions, Gathering& gathering,
                         TakeLogDirs take);
  // Describes all replicas, and the volumes if the broker can. It takes two round trips.
  void describe_log_dirs(BrokerId broker, const std::shared_ptr<Gathering>& gathering,
                         TakeLogDirs take);
  // Fetches with read_committed, and does not wait for new records.
  void fetch(BrokerId leader, const TopicPartition& partition, Offset offset, int32_t bytes_max,
             Function<void(Result<Fetched>)> done);
  // `take` gets "" for a missing znode, and is not called if ZooKeeper does not respond. The
  // gathering needs a time limit.
  void read_znode(std::string path, Gathering& gathering, Function<void(std::string)> take);

 private:
  void send_log_dirs(BrokerId broker, const DescribeLogDirsRequest& request, int16_t version,
                     Gathering& gathering, TakeLogDirs take);
  Error explain_error(BrokerId broker, ErrorCode code,
                      const BrokerPermissions::Permission& permission);

  const PagePorts ports_;
  BrokerPermissions permissions_;
  // A timeout fails all pending requests of its connection. Requests that may wait for a disk
  // therefore use separate connections.
  BrokerClient offset_client_, log_dir_client_, fetch_client_;
};

}  // namespace quokka
