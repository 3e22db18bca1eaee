#include "broker/group/group_coordinator.h"

#include <fmt/core.h>

#include <utility>

#include "protocol/base/topic_name.h"
#include "protocol/base/uuid.h"
#include "protocol/wire/codec.h"

namespace quokka {

namespace {

// As Java writes a UUID: hexadecimal with dashes.
std::string uuid_text(Random& random) {
  const uint64_t high = random.next();
  const Uuid id = Uuid::from_random(high, random.next());
  return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", id.high >> 32, id.high >> 16 & 0xffff, id.high & 0xffff, id.low >> 48,
                     id.low & 0xffffffffffff);
}

const auto reject_share_request = [](ErrorCode error, auto done) {
  const bool is_loading = error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
  done(Error{error, is_loading ? "The coordinator is loading the group." : "This broker is not the coordinator of the group."});
};

}  // namespace

GroupCoordinator::GroupCoordinator(Settings settings, Ports ports)
    : settings_(std::move(settings)), ports_(std::move(ports)), shards_(ports_.loops, ports_.topic, [this](PartitionIndex partition, Loop& loop) {
        Journal::Settings journal = settings_.journal;
        journal.partition = {std::string(kGroupMetadataTopic), partition};
        return std::make_unique<GroupShard>(settings_.groups, std::move(journal), Journal::Ports{loop, ports_.pool, ports_.logs},
                                            GroupShard::Metadata{ports_.view, ports_.read_topics, ports_.hold}, ports_.shares);
      }) {}

void GroupCoordinator::start() {
  shards_.every(settings_.retention_check, [](GroupShard& shard) { shard.on_retention(); });
}

void GroupCoordinator::stop(Task done) {
  patterns_.stop();
  shards_.stop(std::move(done));
}

void GroupCoordinator::held_deletions(Function<void(GroupShard::HeldDeletions)> done) {
  struct Gathered {
    Mutex mutex;  // The last callback runs alone, and needs no lock.
    GroupShard::HeldDeletions all;
  };
  const auto gathered = std::make_shared<Gathered>();
  const auto gather = [gathered](GroupShard& shard) {
    GroupShard::HeldDeletions held = shard.held_deletions();
    const MutexLock lock(gathered->mutex);
    gathered->all.merge(held);
  };
  shards_.on_every(gather, [gathered, done = std::move(done)]() mutable { done(std::move(gathered->all)); });
}

// --- Leadership

void GroupCoordinator::lead(PartitionIndex partition, LeaderEpoch epoch) { shards_.lead(partition, epoch); }

void GroupCoordinator::resign(PartitionIndex partition, std::optional<LeaderEpoch> epoch) { shards_.resign(partition, epoch); }

void GroupCoordinator::on_partitions_deleted(const std::vector<TopicPartition>& partitions) {
  if (partitions.empty()) return;
  shards_.on_every([partitions](GroupShard& shard) { shard.on_partitions_deleted(partitions); }, [] {});
}

void GroupCoordinator::on_topics_replaced() {
  shards_.on_every([](GroupShard& shard) { shard.on_topics_replaced(); }, [] {});
}

// --- Requests

void GroupCoordinator::join(JoinGroup join, Function<void(JoinAnswer)> done) {
  if (join.group.empty()) return done(refused_join(join.member_id, ErrorCode::INVALID_GROUP_ID));
  join.unique = uuid_text(ports_.random);
  // A new member id is the instance id or the client id, a dash and the UUID. It must fit into a string of the group's record.
  if (join.instance_id.value_or(join.client_id).size() + 1 + join.unique.size() > static_cast<size_t>(kTextBytesMax))
    return done(refused_join(join.member_id, ErrorCode::INVALID_REQUEST));
  const std::string group = join.group, member_id = join.member_id;
  with_shard(
      group, std::move(done), [join = std::move(join)](GroupShard& shard, auto answer) { shard.join(join, std::move(answer)); },
      [member_id](ErrorCode error, auto answer) { answer(refused_join(member_id, error)); });
}

void GroupCoordinator::sync(SyncGroup sync, Function<void(SyncAnswer)> done) {
  if (sync.group.empty()) return done(SyncAnswer{ErrorCode::INVALID_GROUP_ID, {}, {}, {}});
  const std::string group = sync.group;
  with_shard(
      group, std::move(done), [sync = std::move(sync)](GroupShard& shard, auto answer) { shard.sync(sync, std::move(answer)); },
      [](ErrorCode error, auto answer) {
        // This coordinator does not know the rebalance that was under way, so the member joins again.
        const bool is_loading = error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
        answer(SyncAnswer{is_loading ? ErrorCode::REBALANCE_IN_PROGRESS : error, {}, {}, {}});
      });
}

void GroupCoordinator::heartbeat(std::string group, MemberIdentity member, int32_t generation, Function<void(ErrorCode)> done) {
  if (group.empty()) return done(ErrorCode::INVALID_GROUP_ID);
  with_shard(
      group, std::move(done),
      [group, member = std::move(member), generation](GroupShard& shard, auto answer) { answer(shard.heartbeat(group, member, generation)); },
      // No session can expire while the group loads, so every heartbeat is accepted.
      [](ErrorCode error, auto answer) { answer(error == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS ? ErrorCode::NONE : error); });
}

void GroupCoordinator::leave(std::string group, std::vector<MemberIdentity> members, Function<void(GroupShard::Left)> done) {
  if (group.empty()) return done({ErrorCode::INVALID_GROUP_ID, {}});
  with_shard(
      group, std::move(done), [group, members = std::move(members)](GroupShard& shard, auto answer) { answer(shard.leave(group, members)); },
      [](ErrorCode error, auto answer) { answer({error, {}}); });
}

void GroupCoordinator::consumer_heartbeat(ConsumerHeartbeat beat, Function<void(ConsumerHeartbeatAnswer)> done) {
  // Ids of members are UUIDs in base64, as Kafka's. One that begins with '-' is drawn again, since tools would take it for an option.
  for (Uuid id; beat.unique.empty() || beat.unique.front() == '-'; beat.unique = id.str()) {
    const uint64_t high = ports_.random.next();
    id = Uuid::from_random(high, ports_.random.next());
  }
  ConsumerHeartbeatAnswer refusal;
  refusal.member_id = beat.member_id;
  const std::string group = beat.group;
  with_shard(
      group, std::move(done), [beat = std::move(beat)](GroupShard& shard, auto answer) { shard.consumer_heartbeat(beat, std::move(answer)); },
      [refusal = std::move(refusal)](ErrorCode error, auto answer) mutable {
        refusal.error = error;
        answer(std::move(refusal));
      });
}

void GroupCoordinator::describe_consumer_group(std::string group, Function<void(GroupShard::Described)> done) {
  with_shard(
      group, std::move(done), [group](GroupShard& shard, auto answer) { shard.describe_consumer_group(group, std::move(answer)); },
      [group](ErrorCode error, auto answer) { answer(Error{error, group}); });
}

void GroupCoordinator::commit(OffsetCommit commit, Function<void(std::vector<ErrorCode>)> done) {
  const std::string group = commit.group;
  const size_t count = commit.partitions.size();
  with_shard(
      group, std::move(done), [commit = std::move(commit)](GroupShard& shard, auto answer) { shard.commit(commit, std::move(answer)); },
      [count](ErrorCode error, auto answer) { answer(std::vector<ErrorCode>(count, error)); });
}

void GroupCoordinator::write_marker(PartitionIndex partition, ProducerId producer, ProducerEpoch epoch, EndTransactionMarker marker, TransactionGuard guard,
                                    Function<void(ErrorCode)> done) {
  shards_.with_shard(
      partition, std::move(done),
      [=](GroupShard& shard, auto answer) { shard.journal().append_marker(producer, epoch, marker, std::move(answer), guard); },
      [](ErrorCode, auto answer) { answer(ErrorCode::NOT_LEADER_OR_FOLLOWER); });
}

void GroupCoordinator::fetch_offsets(OffsetsWanted wanted, Function<void(GroupShard::Fetched)> done) {
  const std::string group = wanted.group;
  with_shard(
      group, std::move(done), [wanted = std::move(wanted)](GroupShard& shard, auto answer) { shard.fetch_offsets(wanted, std::move(answer)); },
      [group](ErrorCode error, auto answer) { answer(Error{error, group}); });
}

void GroupCoordinator::describe(std::string group, Function<void(Result<GroupDescription>)> done) {
  with_shard(
      group, std::move(done), [group](GroupShard& shard, auto answer) { answer(shard.describe(group)); },
      [group](ErrorCode error, auto answer) { answer(Error{error, group}); });
}

void GroupCoordinator::list(Function<void(ErrorCode, std::vector<GroupOverview>)> done) {
  shards_.list(std::move(done));
}

void GroupCoordinator::list_committed(Function<void(Committed)> done) {
  struct Gathered {
    Mutex mutex;
    size_t pending GUARDED_BY(mutex) = 1;
    Committed all GUARDED_BY(mutex);
    Function<void(Committed)> done;
  };
  const auto gathered = std::make_shared<Gathered>();
  gathered->done = std::move(done);
  const auto add = [gathered](Committed part) {
    {
      MutexLock lock(gathered->mutex);
      std::ranges::copy(part.partitions, std::back_inserter(gathered->all.partitions));
      std::ranges::move(part.groups, std::back_inserter(gathered->all.groups));
      std::ranges::move(part.open_offsets, std::back_inserter(gathered->all.open_offsets));
      if (--gathered->pending > 0) return;
      part = std::move(gathered->all);
    }
    gathered->done(std::move(part));
  };
  const auto ask = [gathered, add](GroupShard& shard) {
    Journal& journal = shard.journal();
    if (shard.readiness() != ErrorCode::NONE || journal.is_stalled() || journal.may_be_outdated()) return;
    {
      MutexLock lock(gathered->mutex);
      ++gathered->pending;
    }
    journal.when_committed([add, part = Committed{{shard.index().value}, shard.list(), shard.open_offsets()}](ErrorCode error) mutable {
      add(error == ErrorCode::NONE ? std::move(part) : Committed());
    });
  };
  shards_.on_every(ask, [add] { add({}); });
}

void GroupCoordinator::delete_group(std::string group, Function<void(ErrorCode)> done) {
  with_shard(
      group, std::move(done), [group](GroupShard& shard, auto answer) { shard.delete_group(group, std::move(answer)); },
      [](ErrorCode error, auto answer) { answer(error); });
}

void GroupCoordinator::delete_offsets(std::string group, std::vector<TopicPartition> partitions, Function<void(GroupShard::Deleted)> done) {
  if (group.empty()) return done(Error{ErrorCode::INVALID_GROUP_ID, group});
  with_shard(
      group, std::move(done),
      [group, partitions = std::move(partitions)](GroupShard& shard, auto answer) { shard.delete_offsets(group, partitions, std::move(answer)); },
      [group](ErrorCode error, auto answer) { answer(Error{error, group}); });
}

// --- Share groups

void GroupCoordinator::share_heartbeat(ShareHeartbeat beat, Function<void(Result<ShareHeartbeatReply>)> done) {
  if (beat.group.empty()) return done(invalid_request("GroupId can't be empty."));
  const std::string group = beat.group;
  with_shard(
      group, std::move(done), [beat = std::move(beat)](GroupShard& shard, auto answer) { shard.shares().heartbeat(beat, std::move(answer)); },
      reject_share_request);
}

void GroupCoordinator::describe_share_group(std::string group, Function<void(Result<ShareGroupDescription>)> done) {
  with_shard(
      group, std::move(done), [group](GroupShard& shard, auto answer) { shard.shares().describe(group, std::move(answer)); }, reject_share_request);
}

void GroupCoordinator::describe_share_offsets(ShareOffsetsQuery query, Function<void(Result<ShareOffsets>)> done) {
  const std::string group = query.group;
  with_shard(
      group, std::move(done),
      [query = std::move(query)](GroupShard& shard, auto answer) { shard.shares().describe_offsets(query, std::move(answer)); }, reject_share_request);
}

void GroupCoordinator::alter_share_offsets(ShareOffsetsChange change, ShareGroupShard::Changed done) {
  const std::string group = change.group;
  with_shard(
      group, std::move(done),
      [change = std::move(change)](GroupShard& shard, auto answer) { shard.shares().alter_offsets(change, std::move(answer)); }, reject_share_request);
}

void GroupCoordinator::delete_share_offsets(std::string group, std::vector<std::string> topics, ShareGroupShard::Changed done) {
  with_shard(
      group, std::move(done),
      [group, topics = std::move(topics)](GroupShard& shard, auto answer) { shard.shares().delete_offsets(group, topics, std::move(answer)); },
      reject_share_request);
}

}  // namespace quokka
