#include "broker/link/link_fetcher.h"

#include <algorithm>
#include <utility>

#include "broker/fetch/fetch_reader.h"
#include "broker/link/link_metrics.h"
#include "broker/log/log_directories.h"
#include "broker/peers/leader_epoch_requester.h"
#include "broker/replica/replica_table.h"
#include "protocol/base/log.h"

namespace quokka::links {
namespace {

constexpr Duration kTickInterval = Duration::millis(100);
constexpr Duration kMetadataAgeMax = Duration::seconds(5), kMetadataPause = Duration::millis(100);
// The command repeats its order for as long as it runs.
constexpr Duration kPermissionLifetime = Duration::seconds(10);
// After this time without confirmation, a lower leader epoch means that the source was restored.
constexpr Duration kStaleMetadataMax = Duration::seconds(30);

}  // namespace

LinkFetcher::LinkFetcher(NodeContext& context, Loop& loop, TailRemover& tails, LinkPtr link)
    : context_(context),
      tails_(tails),
      link_(std::move(link)),
      source_(context, loop, *link_, kFetchTimeout),
      bytes_in_(
          context.metrics().shared_meter(kLinkFamily, kBytesInMetric, {{"link", link_->name}})),
      place_([this](const MirroredPartitionPtr& partition) { place(partition); }),
      checker_(source_, budget_, context.pool(), tails, context.services().get<FetchReader>(),
               place_),
      scope_(loop) {}

bool LinkFetcher::can_take(const Link& link) const {
  return source_.serves(link) && link.options.connections == link_->options.connections;
}

void LinkFetcher::set_link(LinkPtr link, int64_t bytes_max) {
  link_ = std::move(link);
  budget_.set_memory(bytes_max);
  budget_.set_throttle(link_->options.throttle);
  find_partitions();
}

void LinkFetcher::find_partitions() {
  const ReplicaTable& replicas = context_.services().get<ReplicaTable>();
  std::map<TopicPartition, MirroredPartitionPtr> led;
  for (const auto& [topic, mirror] : link_->mirrors) {
    if (!mirror.is_fetched() && mirror.state != MirrorState::promoting) continue;
    for (int32_t index = 0; index < mirror.partition_count; ++index) {
      const PartitionPtr replica = replicas.find(topic, PartitionIndex(index));
      if (!replica || replica->topic_id() != mirror.topic_id) continue;
      if (MirroredPartitionPtr partition = adopt(replica, mirror))
        led.emplace(replica->name(), std::move(partition));
    }
  }
  for (const auto& [name, partition] : std::exchange(partitions_, std::move(led))) {
    const auto kept = partitions_.find(name);
    if (kept != partitions_.end() && kept->second == partition) continue;
    partition->is_wanted = false;
    partition->restart();
    place(partition);
  }
  tick();
}

// Returns nullptr unless this broker leads the replica.
MirroredPartitionPtr LinkFetcher::adopt(const PartitionPtr& replica, const Mirror& mirror) {
  const MirrorFacts facts = facts_of(*replica);
  if (facts.role.role != RoleState::Role::leader) return nullptr;
  const auto known = partitions_.find(replica->name());
  MirroredPartitionPtr partition = known == partitions_.end() ? nullptr : known->second;
  if (!partition || partition->log.replica() != replica ||
      partition->log.epoch() != facts.role.leader_epoch || partition->mirror_id != mirror.id ||
      partition->attempt != mirror.attempt) {
    partition = std::make_shared<MirroredPartition>(MirrorLog(replica, facts.role.leader_epoch),
                                                    mirror, facts, scope_.loop());
    partition->cursor.allow_differences(may_differ_until_.contains(mirror.id));
  }
  const bool is_stopped =
      std::ranges::binary_search(mirror.stopped_partitions, replica->name().partition.value);
  partition->follows_deletions = link_->options.follows_deletions;
  partition->is_on_trial = mirror.is_on_trial();
  partition->stored_stop = is_stopped ? mirror.stop_reason : "";
  const bool is_wanted =
      mirror.is_fetched() && !mirror.is_paused && !is_stopped && link_->state != LinkState::paused;
  if (std::exchange(partition->is_wanted, is_wanted) && !is_wanted) {
    partition->restart();
    partition->route.reset();
    partition->on_progress();
  }
  return partition;
}

void LinkFetcher::tick() {
  const MonoTime now = scope_.loop().now();
  if (std::erase_if(may_differ_until_, [now](const auto& each) { return each.second < now; }) > 0)
    for (const auto& [name, partition] : partitions_)
      if (!may_differ_until_.contains(partition->mirror_id))
        partition->cursor.allow_differences(false);
  bool is_any_wanted = false, is_any_busy = false;
  std::vector<DirectoryHealthPtr> skipping;
  for (const auto& [name, partition] : partitions_) {
    if (partition->lane == nullptr || !partition->is_wanted) place(partition);
    partition->follow_high_watermark();
    follow_start(*partition);
    if (partition->skipped_to.value >= 0 && partition->followed_start >= partition->skipped_to) {
      partition->skipped_to = Offset();
      const DirectoryHealthPtr directory = partition->log.replica()->log()->health();
      if (!std::ranges::contains(skipping, directory)) skipping.push_back(directory);
    }
    is_any_wanted = is_any_wanted || partition->is_wanted;
    is_any_busy = is_any_busy || (partition->is_busy && partition->lane == nullptr);
  }
  for (const DirectoryHealthPtr& directory : skipping) tails_.checkpoint_log_starts(directory);
  // A lane must report the append of a partition that has left it.
  if (!is_any_busy) std::erase_if(lanes_, [](const auto& each) { return each.second->is_empty(); });
  budget_.set_lanes(lanes_.size());
  if (is_any_wanted && now - metadata_at_ > kMetadataAgeMax) ask_metadata();
  if (!partitions_.empty() || !lanes_.empty())
    tick_timer_.call_after(kTickInterval, [this] { tick(); });
}

void LinkFetcher::place(const MirroredPartitionPtr& partition) {
  using Step = MirrorCursor::Step;
  const MonoTime now = scope_.loop().now();
  if (partition->cursor.step() == Step::detached)
    partition->fail({ErrorCode::OFFSET_OUT_OF_RANGE, partition->cursor.reason()}, now);
  const Step step = partition->cursor.step();
  if (partition->is_on_trial && partition->cursor.may_append()) return partition->on_progress();
  if (partition->awaits_deletion() && partition->lane == nullptr) return;
  const bool may_copy = partition->is_wanted && step == Step::copy && partition->route &&
                        !partition->awaits_followers();
  if (partition->lane != nullptr && !may_copy) partition->lane->remove(*partition);
  if (partition->lane != nullptr || partition->is_busy || !partition->is_wanted ||
      step == Step::stopped || now < partition->retry_at)
    return;
  if (!partition->route) return ask_metadata();
  if (may_copy)
    lane_for(*partition, partition->route->address).add(partition);
  else if (step != Step::copy)
    checker_.add(partition);
}

FetchLane& LinkFetcher::lane_for(const MirroredPartition& partition, const HostPort& broker) {
  // Leaders are assigned round robin in both clusters, so the plain index would choose badly.
  const uint64_t key =
      partition.mirror_id.low + static_cast<uint64_t>(partition.source.partition.value);
  const auto count = static_cast<uint64_t>(std::max(1, link_->options.connections));
  const bool has_id = !partition.source_topic_id.is_zero();
  std::unique_ptr<FetchLane>& lane =
      lanes_[{broker.str(), has_id, (key * 0x9e3779b97f4a7c15 >> 40) % count}];
  if (!lane)
    lane = std::make_unique<FetchLane>(FetchLane::Ports{source_, budget_, *bytes_in_, place_},
                                       broker, has_id);
  return *lane;
}

// Only a source that has just proved to have the mirror's records may delete some.
void LinkFetcher::follow_start(MirroredPartition& partition) const {
  const bool is_held = context_.services().get<LogDirectories>().deletion_hold().holds_retention();
  const Offset start = link_->options.follows_deletions && !is_held ? partition.source_start
                                                                    : partition.first_offset;
  if (start > partition.followed_start && partition.is_wanted && !partition.is_on_trial &&
      (partition.cursor.is_proven() || partition.cursor.step() == MirrorCursor::Step::fill))
    partition.followed_start = partition.log.raise_start(start);
}

void LinkFetcher::ask_metadata() {
  if (is_asking_metadata_) return;
  is_asking_metadata_ = true;
  metadata_timer_.call_at(metadata_at_ + kMetadataPause, [this] {
    std::set<std::string> topics;
    Rounds asked;
    for (const auto& [name, partition] : partitions_) {
      if (!partition->is_wanted) continue;
      topics.insert(partition->source.topic);
      asked.emplace_back(partition, partition->round);
    }
    spawn(scope_, source_.describe_topics({topics.begin(), topics.end()}),
          [this, asked = std::move(asked)](const Result<SourceCluster>& cluster) {
            on_metadata(cluster, asked);
          });
  });
}

void LinkFetcher::on_metadata(const Result<SourceCluster>& cluster, const Rounds& asked) {
  metadata_at_ = scope_.loop().now();
  is_asking_metadata_ = false;
  for (const auto& [partition, round] : asked) {
    // A partition that has failed since may have met a new topic or cluster.
    if (partition->round != round || metadata_at_ < partition->retry_at) continue;
    if (cluster)
      route(*partition, *cluster);
    else if (!partition->route || cluster.code() == kSourceReplaced)
      partition->fail(cluster.error(), metadata_at_);
    place(partition);
  }
}

void LinkFetcher::route(MirroredPartition& partition, const SourceCluster& cluster) const {
  const Result<const SourceTopic*> topic = find_source_topic(
      cluster,
      {.source_topic = partition.source.topic, .source_topic_id = partition.source_topic_id});
  if (!topic) return partition.fail(topic.error(), metadata_at_);
  const auto index = static_cast<size_t>(partition.source.partition.value);
  const SourceLeader leader =
      index < (*topic)->leaders.size() ? (*topic)->leaders[index] : SourceLeader();
  if (partition.route && leader.epoch < partition.route->leader.epoch &&
      metadata_at_ - partition.route->confirmed_at < kStaleMetadataMax)
    return;
  const auto broker = cluster.brokers.find(leader.broker);
  if (broker == cluster.brokers.end())
    return partition.fail(
        source_error(ErrorCode::LEADER_NOT_AVAILABLE, "partition " + partition.source.str()),
        metadata_at_);
  if (partition.route &&
      (partition.route->leader != leader || partition.route->address != broker->second))
    partition.restart();
  partition.route = {broker->second, leader, metadata_at_};
}

void LinkFetcher::allow_differences(const std::vector<Uuid>& mirrors, Realignment realignment) {
  if (mirrors.empty()) return;
  const std::set<Uuid> named(mirrors.begin(), mirrors.end());
  for (const Uuid& id : mirrors) {
    may_differ_until_.erase(id);
    if (realignment != Realignment::ended)
      may_differ_until_[id] = scope_.loop().now() + kPermissionLifetime;
  }
  for (const auto& [name, partition] : partitions_) {
    if (!named.contains(partition->mirror_id)) continue;
    const bool may_differ = may_differ_until_.contains(partition->mirror_id);
    partition->cursor.allow_differences(may_differ);
    partition->may_copy_again = may_differ && realignment == Realignment::any;
    if (!partition->may_copy_again || !partition->lacks_start() || !partition->cursor.may_append())
      continue;
    partition->restart();
    place(partition);
  }
}

void LinkFetcher::seal(const std::vector<SealOrder>& orders) {
  std::map<Uuid, const SealOrder*> by_mirror;
  for (const SealOrder& order : orders) by_mirror[order.mirror] = &order;
  for (const auto& [name, partition] : partitions_) {
    const auto order = by_mirror.find(partition->mirror_id);
    const auto index = static_cast<size_t>(name.partition.value);
    if (order == by_mirror.end() || partition->is_sealing ||
        link_->mirrors.at(name.topic).state != MirrorState::promoting ||
        index >= order->second->leader_epochs.size() ||
        order->second->leader_epochs[index] != partition->log.epoch().value)
      continue;
    if (partition->seal) {
      request_era(*partition);
      continue;
    }
    partition->is_sealing = true;
    const WallTime promoted_at{link_->mirrors.at(name.topic).promotion.at_ms};
    partition->on_disk(
        scope_,
        [log = partition->log, promoted_at, now = scope_.loop().wall_now(),
         uses_era = order->second->uses_era] { return log.seal(promoted_at, now, uses_era); },
        [this, sealed = partition](Result<Seal> result) {
          sealed->is_sealing = false;
          if (result)
            sealed->seal = *std::move(result);
          else
            sealed->fail(result.error(), scope_.loop().now());
          request_era(*sealed);
        });
  }
}

void LinkFetcher::request_era(const MirroredPartition& partition) {
  if (partition.seal && partition.seal->needs_era)
    context_.services().get<LeaderEpochRequester>().request_era(partition.log.replica()->name(),
                                                                partition.log.epoch());
}

bool LinkFetcher::is_sealing() const {
  return std::ranges::any_of(partitions_, [](const auto& each) {
    const MirroredPartition& partition = *each.second;
    if (!partition.seal) return partition.is_sealing;
    const MirrorFacts facts = facts_of(*partition.log.replica());
    return !facts.is_under_min_isr && !partition.is_sealed(facts);
  });
}

std::vector<MirrorProgress> LinkFetcher::progress() {
  std::vector<MirrorProgress> mirrors;
  const MonoTime now = scope_.loop().now();
  for (const auto& [name, partition] : partitions_) {
    // The replica may have been truncated or deleted since the last find_partitions().
    if (!facts_of(*partition->log.replica())
             .role.is(RoleState::Role::leader, partition->log.epoch()))
      continue;
    if (mirrors.empty() || mirrors.back().mirror != partition->mirror_id)
      mirrors.push_back({partition->mirror_id, partition->attempt});
    if (partition->lane != nullptr) partition->lane->credit(*partition);
    if (partition->must_check_start(now)) {
      partition->restart();
      place(partition);
    }
    PartitionProgress& told = mirrors.back().partitions.emplace_back(partition->progress(now));
    if (may_differ_until_.contains(partition->mirror_id) && told.phase != PartitionPhase::copying)
      told.proof_age_ms = PartitionProgress::kProofIsVoid;
    std::string why = partition->lane == nullptr ? "" : partition->lane->why_overdue();
    if (why.empty()) continue;
    told.phase = PartitionPhase::stalled;
    told.problem = std::move(why);
  }
  return mirrors;
}

}  // namespace quokka::links
