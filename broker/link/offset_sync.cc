#include "broker/link/offset_sync.h"

#include <fmt/format.h>

#include <utility>

#include "broker/group/group_coordinator.h"
#include "broker/link/broker_orders.h"
#include "broker/topics/topic_creation.h"
#include "coord/causes/problem.h"
#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

constexpr Duration kCommitTimeout = Duration::seconds(10), kEndsWaitMax = Duration::seconds(30);
constexpr Duration kRenewalInterval = Duration::seconds(3600);

std::vector<std::string> groups_on(const std::map<std::string, std::set<std::string>>& groups,
                                   const std::set<std::string>& topics) {
  std::vector<std::string> found;
  for (const auto& [group, own] : groups)
    if (std::ranges::any_of(own, [&](const std::string& each) { return topics.contains(each); }))
      found.push_back(group);
  return found;
}

}  // namespace

OffsetSync::OffsetSync(LinkControl& control)
    : control_(control),
      coordinators_(control.context().broker_client("link-" + control.link()->name + "-commits",
                                                    kCommitTimeout)) {}

void OffsetSync::make_next_run_final(const std::vector<std::string>& topics) {
  next_final_.insert(topics.begin(), topics.end());
}

void OffsetSync::finish(const Status& status) {
  const Status result = status_ ? status : status_;
  if (result && renews_ && final_.empty()) next_renewal_ = began_ + kRenewalInterval;
  source_ = {};
  groups_ = {};
  ends_.clear();
  std::exchange(done_, nullptr)(result);
}

void OffsetSync::run(Function<void(Status)> done) {
  done_ = std::move(done);
  status_ = {};
  began_ = control_.context().loop().now();
  final_ = std::exchange(next_final_, {});
  renews_ = !final_.empty() || began_ >= next_renewal_;
  link_ = control_.link();
  std::vector<std::string> topics;
  std::set<std::string> stable;
  for (const auto& [topic, mirror] : link_->mirrors) {
    if (!mirror.is_fetched() || mirror.is_paused) continue;
    topics.push_back(mirror.source_topic);
    if (final_.contains(topic)) stable.insert(mirror.source_topic);
  }
  if (topics.empty()) return finish({});
  control_.source().describe({std::move(topics)}, [this, stable](Result<SourceCluster> cluster) {
    if (!cluster) return finish(cluster.error());
    source_ = *std::move(cluster);
    read_source_groups(control_.source(), source_, link_->options, stable,
                       [this](SourceGroups groups) { on_groups(std::move(groups)); });
  });
}

void OffsetSync::on_groups(SourceGroups groups) {
  groups_ = std::move(groups);
  status_ = groups_.status;
  mirror_names_.clear();
  std::vector<TopicPartition> partitions;
  for (const auto& [topic, mirror] : link_->mirrors) {
    if (!mirror.is_fetched()) continue;
    const Result<const SourceTopic*> found = find_source_topic(source_, mirror);
    if (!found && final_.contains(topic)) return finish(found.error());
    if (!found) continue;
    mirror_names_[mirror.source_topic] = topic;
    const auto count = std::min<int64_t>(mirror.partition_count, std::ssize((*found)->leaders));
    for (int32_t index = 0; index < count; ++index)
      partitions.push_back({mirror.source_topic, PartitionIndex(index)});
  }
  active_.clear();
  for (const auto& [group, source] : groups_.groups)
    for (const auto& [partition, committed] : source.offsets)
      if (source.has_members && mirror_names_.contains(partition.topic))
        active_[group].insert(mirror_names_.at(partition.topic));
  if (status_) {
    std::erase_if(copied_, [&](const auto& each) {
      return !groups_.groups.contains(std::get<0>(each.first));
    });
    std::erase_if(kept_, [&](const auto& each) { return !groups_.groups.contains(each.first); });
  }
  if (changed_offsets(false).empty()) return finish({});
  if (!final_.empty()) return await_ends();
  control_.source().list_offsets(source_, partitions, OffsetKind::high_watermark,
                                 [this](ListedOffsets ends) {
                                   ends_ = std::move(ends);
                                   await_ends();
                                 });
}

bool OffsetSync::has_reached_ends() const {
  return std::ranges::none_of(ends_, [this](const auto& each) {
    const auto& [partition, end] = each;
    const PartitionProgress* local = control_.progress().find(
        link_->mirrors.at(mirror_names_.at(partition.topic)), partition.partition.value);
    return end && local != nullptr && local->high_watermark < end->value &&
           local->phase <= PartitionPhase::copying;
  });
}

void OffsetSync::await_ends() {
  control_.poll({}, [this] {
    const Duration waited = control_.context().loop().now() - began_;
    if (has_reached_ends() || waited > kEndsWaitMax || !next_final_.empty()) return write();
    control_.scope().call_after(std::clamp(waited, Duration::millis(50), Duration::seconds(1)),
                                [this] { await_ends(); });
  });
}

std::vector<CopiedGroup> OffsetSync::changed_offsets(bool is_clamped) const {
  std::vector<CopiedGroup> changed;
  for (const auto& [group, source] : groups_.groups) {
    CopiedGroup copied{group};
    for (const auto& [partition, committed] : source.offsets) {
      const auto topic = mirror_names_.find(partition.topic);
      if (topic == mirror_names_.end()) continue;
      const Mirror& mirror = link_->mirrors.at(topic->second);
      const int32_t index = partition.partition.value;
      int64_t offset = committed.offset;
      if (is_clamped) {
        const PartitionProgress* local = control_.progress().find(mirror, index);
        if (local == nullptr || local->phase != PartitionPhase::copying) continue;
        offset = std::min(offset, local->high_watermark);
      }
      const auto before = copied_.find({group, mirror.id, index});
      const bool is_known = before != copied_.end();
      if (!renews_ && is_known && before->second.offset == offset &&
          before->second.metadata == committed.metadata)
        continue;
      copied.offsets.push_back({topic->second, index, offset, committed.metadata,
                                is_known ? before->second.offset : -1});
    }
    if (!copied.offsets.empty()) changed.push_back(std::move(copied));
  }
  return changed;
}

// changed_offsets() would skip or clamp the offsets of a partition whose leader has just changed.
Status OffsetSync::check_final_partitions() const {
  for (const auto& [topic, mirror] : link_->mirrors) {
    for (int32_t index = 0; final_.contains(topic) && index < mirror.partition_count; ++index) {
      const PartitionProgress* local = control_.progress().find(mirror, index);
      if (local == nullptr || local->phase != PartitionPhase::copying ||
          local->high_watermark < local->source_end)
        return Error{ErrorCode::LEADER_NOT_AVAILABLE,
                     fmt::format("Partition {}-{} is not in step with the source.", topic, index)};
    }
  }
  return {};
}

void OffsetSync::write() {
  if (const Status ready = check_final_partitions(); !ready) return finish(ready);
  NodeContext& context = control_.context();
  const ClusterViewPtr view = context.view().get();
  std::map<BrokerId, std::vector<CopiedGroup>> by_coordinator;
  for (CopiedGroup& group : changed_offsets(true)) {
    const auto index = context.services().get<GroupCoordinator>().partition_of(group.group);
    if (!index)
      context.services().get<TopicCreator>().create_for_coordinator(
          kGroupMetadataTopic, {"link " + link_->name, "", "quokka-link"});
    const PartitionView* partition = index ? view->partition(kGroupMetadataTopic, *index) : nullptr;
    if (partition != nullptr && partition->leader.value >= 0)
      by_coordinator[partition->leader].push_back(std::move(group));
    else
      status_ = Error{ErrorCode::COORDINATOR_NOT_AVAILABLE,
                      "Group " + group.group + " has no coordinator in this cluster yet."};
  }
  const auto gathering =
      Gathering::begin(context.loop(), control_.scope().bind([this] { finish({}); }));
  for (auto& [broker, groups] : by_coordinator) {
    const LinkOrders orders{.link = link_->name, .revision = link_->revision, .groups = groups};
    auto take = [this, id = broker, sent = std::move(groups)](const Result<OrderResults>& results) {
      if (results) return on_written(sent, *results);
      status_ =
          Error{results.code(), fmt::format("Broker {} {}.", id.value, results.error().message)};
    };
    send_orders(coordinators_, broker, orders,
                gathering->expect<Result<OrderResults>>(control_.scope().bind(std::move(take))));
  }
  gathering->all_are_asked();
}

void OffsetSync::on_written(const std::vector<CopiedGroup>& sent, const OrderResults& results) {
  const std::set<int32_t> failed(results.failed_groups.begin(), results.failed_groups.end());
  const std::set<int32_t> kept(results.kept_groups.begin(), results.kept_groups.end());
  int32_t index = -1;
  for (const CopiedGroup& group : sent) {
    if (failed.contains(++index)) {
      status_ = Error{ErrorCode::COORDINATOR_NOT_AVAILABLE,
                      "The coordinator of group " + group.group + " in this cluster is not ready."};
      continue;
    }
    kept_.erase(group.group);
    for (const CopiedOffset& each : group.offsets) {
      if (kept.contains(index)) kept_[group.group].insert(each.topic);
      copied_[{group.group, link_->mirrors.at(each.topic).id, each.partition}] = {each.offset,
                                                                                  each.metadata};
    }
  }
}

std::vector<std::string> OffsetSync::warnings(const std::vector<std::string>& topics) const {
  const std::set<std::string> concerned(topics.begin(), topics.end());
  std::vector<std::string> sentences;
  if (const auto groups = groups_on(active_, concerned); !groups.empty())
    sentences.push_back(
        "These groups still have members in the source, and what they commit there "
        "after the promotion is not copied: " +
        list_text(groups) + ".");
  if (const auto groups = groups_on(kept_, concerned); !groups.empty())
    sentences.push_back(
        "These groups are in use in this cluster, so they keep their own offsets: " +
        list_text(groups) + ".");
  return sentences;
}

}  // namespace quokka::links
