#include "coord/controller/runner/metadata_deltas.h"

#include <memory>
#include <utility>

#include "coord/view/digest.h"

namespace quokka {
namespace {

// Returns `update` without the partitions that `view` has in the same state.
ClusterUpdate changes_since(const ClusterView& view, const ClusterUpdate& update) {
  ClusterUpdate changes{update.controller, update.controller_epoch, update.brokers, {}};
  for (const TopicView& topic : update.topics) {
    const TopicView* known = view.topic(topic.name);
    if (known != nullptr && known->id != topic.id) known = nullptr;
    TopicView changed{topic.name, topic.id, {}};
    for (const PartitionView& partition : topic.partitions) {
      const PartitionView* before = known != nullptr ? known->partition(partition.index) : nullptr;
      if (before == nullptr || *before != partition) changed.partitions.push_back(partition);
    }
    if (!changed.partitions.empty()) changes.topics.push_back(std::move(changed));
  }
  return changes;
}

}  // namespace

// The former controller has sent the same updates to all brokers whose registrations it knew.
bool MetadataDeltas::shares_inherited_view(BrokerId id, const Picture& picture) const {
  const BrokerView* known = inherited_ ? inherited_->broker(id) : nullptr;
  const LiveBroker* live = picture.broker(id);
  return known != nullptr && live != nullptr && live->has_metadata_digests &&
         known->registration == live->epoch;
}

std::vector<MetadataDeltas::Part> MetadataDeltas::split(const MetadataSend& send,
                                                        const Picture& picture) {
  std::erase_if(receivers_, [&](const auto& each) { return !picture.broker(each.first); });
  const int64_t brokers = brokers_digest(send.update->brokers);
  std::map<std::pair<bool, bool>, MetadataSend> by_omissions;
  for (const auto& [id, epoch] : send.to) {
    Receiver& receiver = receivers_[id];
    if (receiver.epoch != epoch) receiver = {epoch};
    const bool has_brokers = std::exchange(receiver.last_brokers, brokers) == brokers;
    const bool has_partitions = send.begins_term && shares_inherited_view(id, picture);
    by_omissions[{has_brokers && receiver.has_confirmed, has_partitions}].to.emplace_back(id,
                                                                                          epoch);
  }
  std::vector<Part> parts;
  for (auto& [omissions, part] : by_omissions) {
    std::tie(part.omits_brokers, part.omits_partitions) = omissions;
    part.has_all_topics = send.has_all_topics;
    part.update = send.update;
    Expected expected{brokers, 0, part.omits_brokers || part.omits_partitions};
    if (part.omits_partitions) {
      part.update = std::make_shared<const ClusterUpdate>(changes_since(*inherited_, *send.update));
      expected.partitions = partitions_digest(*send.update);
    }
    parts.push_back({std::move(part), expected});
  }
  if (send.begins_term) inherited_.reset();
  return parts;
}

void MetadataDeltas::on_response(BrokerId from, const Expected& expected,
                                 const ControlAnswer& answer) {
  const auto receiver = receivers_.find(from);
  if (receiver == receivers_.end()) return;
  const bool has_brokers = answer.brokers_digest == expected.brokers;
  receiver->second.has_confirmed = has_brokers;
  if (!has_brokers) receiver->second.last_brokers = 0;
  // A broker that rejects this controller would reject the repetition too.
  if (answer.error != ErrorCode::NONE || !expected.has_omissions) return;
  if (!has_brokers || answer.partitions_digest != expected.partitions) outdated_.insert(from);
}

}  // namespace quokka
