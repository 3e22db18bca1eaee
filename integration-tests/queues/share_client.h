// The requests of a share consumer one by one, because Debian's librdkafka has no share consumer.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/simulation/queue/queue_checker.h"
#include "protocol/client/blocking_client.h"

namespace quokka {

// Returns when every broker has the configs. Throws if that does not happen in time.
void set_group_configs(LocalCluster& cluster, const std::string& group,
                       const std::map<std::string, std::string>& configs);

// One member that reads one partition. A test owns it, and each call waits for its response.
class ShareClient {
 public:
  struct Record {
    int64_t offset = 0;
    std::string value;
    int16_t delivery_count = 0;
  };
  struct Fetched {
    ErrorCode error = ErrorCode::NONE;  // of the request, or else of the partition
    int32_t throttle_time_ms = 0;
    std::vector<Record> records;
  };

  // The client id is the group id.
  ShareClient(const std::string& bootstrap, std::string group, TopicPartition partition);

  Status heartbeat();
  // Returns when the partition is assigned to the member. Throws if that does not happen in time.
  void join();
  void leave();
  // Opens a session with the current leader if there is none, and acknowledges gaps.
  Fetched fetch();
  // Fetches until it has so many records, through all errors. It returns fewer after a timeout.
  std::vector<Record> take(size_t count);
  ErrorCode acknowledge(int64_t offset, QueueAck ack);

 private:
  Status find_leader();

  const std::string group_, member_;
  const TopicPartition partition_;
  BlockingClient client_;
  Uuid topic_id_;
  BrokerId leader_;
  int32_t member_epoch_ = 0, session_epoch_ = 0;
  std::vector<PartitionIndex> assigned_;
};

}  // namespace quokka
