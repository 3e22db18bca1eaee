// DescribeLogDirs (key 35), versions 0-5: the log directories of this broker, with the size of the replicas in them that are asked for.
//
// Null topics ask for all. A directory that failed is listed with KAFKA_STORAGE_ERROR. The offset lag of a future replica, one that moves to this
// directory, is what it has still to copy, that of a current one 0, and -1 where the replica is not served. Version 3 brought an error of the whole,
// version 4 the size of the volume and what is left of it (KIP-827). Version 5 reports every
// directory as not cordoned, because Quokka has no cordoned.log.dirs (KIP-1066).
//
// An extension of Quokka: a request with tagged field 31 gets the figures that the dashboard shows of this broker, and no directories.
// With tagged field 29, each partition that the broker leads also has its rates, for the balancer.
// With tagged field 28, each tiered partition also has its remote state. The size is always local.
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/log/log_directories.h"
#include "broker/metrics/traffic.h"
#include "broker/replica/partition_rates.h"
#include "broker/replica/replica_table.h"
#include "coord/remote/tiering_status.h"
#include "protocol/base/loop.h"
#include "protocol/base/store_access.h"
#include "protocol/messages/describe_log_dirs.h"

namespace quokka {

namespace describe_log_dirs {
namespace {

struct Parts {
  ReplicaTable& replicas;
  LogDirectories& log_directories;
  Pool& pool;
  const PartitionRates* rates;  // nullptr unless the request asks for them
  const TieringStatus* tiering;  // nullptr unless the request asks for it
};

using Directory = LogDirectories::DirectoryView;
using DirectoryResult = DescribeLogDirsResponse::DescribeLogDirsResult;
using Topic = DirectoryResult::DescribeLogDirsTopic;
using Wanted = std::optional<std::set<std::pair<std::string_view, PartitionIndex>>>;  // nullopt: all; names are borrowed from the call

Wanted wanted_of(const DescribeLogDirsRequest& request) {
  if (!request.topics) return std::nullopt;
  Wanted wanted(std::in_place);
  for (const auto& topic : *request.topics)
    for (PartitionIndex partition : topic.partitions) wanted->emplace(topic.topic, partition);
  return wanted;
}

// How far each current replica reaches.
std::map<TopicPartition, Offset> ends_of(const std::vector<Directory>& directories) {
  std::map<TopicPartition, Offset> ends;
  for (const Directory& directory : directories)
    for (const auto& replica : directory.partitions)
      if (!replica.future) ends[replica.partition] = replica.log_end;
  return ends;
}

// The answer with the memory it borrows from.
class Listing {
 public:
  Listing(const Parts& parts, const Wanted& wanted, const std::vector<Directory>& directories)
      : parts_(parts), wanted_(wanted), ends_(ends_of(directories)) {
    if (parts.rates != nullptr) rates_ = parts.rates->estimate(parts.replicas.all());
    response_.has_rates = parts.rates != nullptr;
    if (parts.tiering != nullptr) {
      const StoreStatus store = parts.tiering->store();
      const bool is_usable = !store.url.empty() && !store.error && !store.awaits_first_check;
      response_.store_access =
          static_cast<int8_t>(is_usable ? StoreAccess::usable : StoreAccess::unusable);
    }
    for (const Directory& directory : directories) add(directory);
    response_.results = results_;
  }
  const DescribeLogDirsResponse& response() const { return response_; }

 private:
  using Replicas = std::vector<Topic::DescribeLogDirsPartition>;

  int64_t lag(const Directory::Partition& replica) const {
    if (parts_.replicas.find(replica.partition.topic, replica.partition.partition) == nullptr) return -1;
    if (!replica.future) return 0;
    const auto current = ends_.find(replica.partition);
    return current == ends_.end() ? -1 : current->second - replica.log_end;
  }

  void add_unassigned(const TopicPartition& name, Topic::DescribeLogDirsPartition& described) {
    const PartitionLogPtr log = parts_.log_directories.logs().find(name);
    if (!log) return;
    const StateLock lock(*log->mutex);
    described.unassigned_topic_id = log->log->topic().id().value_or(TopicId());
    described.unassigned_last_epoch = log->log->epochs().latest();
    described.unassigned_log_end = log->log->log_end();
  }

  void add_tiering(const TopicPartition& name, Topic::DescribeLogDirsPartition& described) {
    const std::optional<PartitionTiering> tiering = parts_.tiering->find(name);
    const PartitionPtr partition = parts_.replicas.find(name.topic, name.partition);
    if (!partition) return add_unassigned(name, described);
    if (!tiering) return;
    // After tiering was disabled, the leader reports until it has deleted the remote records.
    const bool is_purging = tiering->is_leader && tiering->remote_bytes != 0;
    if (!partition->config()->remote_storage_enable && !is_purging) return;
    // A leader without its manifest has an empty log, and must not look as if it had all records.
    if (!tiering->awaits_manifest)
      described.remote_only_offsets = tiering->local_start - tiering->log_start;
    described.is_recalling = tiering->is_recalling;
    if (tiering->is_leader) {
      described.remote_size = tiering->remote_bytes;
      described.upload_lag_bytes = tiering->lag_bytes;
    }
    std::optional<Error> error = parts_.tiering->store().error;
    if (!error) error = tiering->error;
    if (error) described.tiering_error = *errors_.insert(error->message).first;
  }

  void add(const Directory& directory) {
    DirectoryResult& result = results_.emplace_back();
    result.log_dir = directory.path;
    if (directory.offline) {
      result.error_code = ErrorCode::KAFKA_STORAGE_ERROR;
      return;
    }
    result.total_bytes = directory.total_bytes;
    result.usable_bytes = directory.free_bytes;
    std::map<std::string_view, Replicas>& replicas = replicas_.emplace_back();
    for (const auto& replica : directory.partitions) {
      if (wanted_ && !wanted_->contains({replica.partition.topic, replica.partition.partition})) continue;
      const auto found = rates_.find(replica.partition);
      const PartitionRates::Rate rate = found == rates_.end() ? PartitionRates::Rate() : found->second;
      replicas[replica.partition.topic].push_back(
          {replica.partition.partition, replica.bytes, lag(replica), replica.future, rate.bytes_in, rate.bytes_out});
      if (parts_.tiering != nullptr && !replica.future)
        add_tiering(replica.partition, replicas[replica.partition.topic].back());
    }
    std::vector<Topic>& topics = topics_.emplace_back();
    for (const auto& [name, partitions] : replicas) topics.push_back({name, partitions});
    result.topics = topics;
  }

  const Parts parts_;
  const Wanted& wanted_;
  const std::map<TopicPartition, Offset> ends_;
  PartitionRates::Rates rates_;
  std::set<std::string> errors_;
  std::deque<std::map<std::string_view, Replicas>> replicas_;
  std::deque<std::vector<Topic>> topics_;
  std::vector<DirectoryResult> results_;
  DescribeLogDirsResponse response_;
};

void tell_history(CallPtr call, WallTime after, Traffic& traffic) {
  const std::string history = traffic.history().json(after);
  const std::vector<Traffic::TopicRate> busiest = traffic.busiest_topics();
  std::vector<DescribeLogDirsResponse::TopicRate> rates;
  for (const Traffic::TopicRate& each : busiest) rates.push_back({each.topic, each.records, each.bytes});
  DescribeLogDirsResponse response;
  response.history = bytes_of(history);
  response.busiest_topics = rates;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DescribeLogDirsRequest> decoded, ReplicaTable& replicas, LogDirectories& log_directories, Pool& pool,
            const Access& access, Traffic& traffic, PartitionRates& rates,
            const TieringStatus& tiering) {
  const bool asks_for_rates = decoded.request.include_rates;
  const bool asks_for_history = decoded.request.history_after_ms >= 0;
  // Other brokers ask too, and ClusterAction is the only operation that all of them are known to have.
  if (!((asks_for_history || asks_for_rates) && access.has_shortcut()) && !access.allows_cluster())
    return refuse<DescribeLogDirsResponse>(std::move(call), ErrorCode::CLUSTER_AUTHORIZATION_FAILED);
  if (asks_for_history) return tell_history(std::move(call), {decoded.request.history_after_ms}, traffic);
  const Parts parts{replicas, log_directories, pool, asks_for_rates ? &rates : nullptr,
                    decoded.request.include_tiering ? &tiering : nullptr};
  // Looks at volumes and at every log: not on the connection's loop.
  parts.pool.run([parts, wanted = wanted_of(decoded.request), answered = std::move(call)]() mutable {
    const std::vector<Directory> directories = parts.log_directories.describe();
    const Listing listing(parts, wanted, directories);
    reply(std::move(answered), listing.response());
  });
}

}  // namespace
}  // namespace describe_log_dirs

void handle_describe_log_dirs(Services& services, CallPtr call) { run_handler(&describe_log_dirs::handle, services, std::move(call)); }

}  // namespace quokka
