#include "tools/commands/remote/topic_restore.h"

#include <fmt/core.h>

#include <algorithm>

#include "coord/remote/layout.h"
#include "coord/topics/restored_topic.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "tools/cli/text_columns.h"
#include "tools/commands/balance/report_text.h"
#include "tools/commands/remote/cluster_wait.h"
#include "tools/commands/remote/partition_copy.h"

namespace quokka {
namespace restore {
namespace {

// A part of the message of StoreIdentity.
constexpr const char* kForeignStore = " belongs to the cluster ";

constexpr const char* kTargetAdvice =
    "If this machine reaches the cluster's store in another way, pass --target-url or "
    "--target-config";

struct PlannedTopic {
  CatalogTopic stored;
  std::optional<TopicDefinition> definition = {};  // nullopt if the cluster has the topic already
  std::vector<Offset> ends = {};                   // of the manifests that the topic began with
};

class Restore {
 public:
  Restore(TieredCluster& cluster, ObjectStore& source, ObjectStore& target,
          const RestoreOrder& order, std::ostream& out)
      : cluster_(cluster), source_(source), target_(target), order_(order), out_(out) {}

  Status run() {
    Status status = identify_stores();
    if (status) status = plan();
    if (status && order_.is_dry_run) {
      if (needs_take_over()) out_ << "The cluster would take over " << target_.url() << ".\n";
      out_ << "Nothing has been changed.\n";
      return {};
    }
    if (status && needs_take_over()) status = take_over();
    for (PlannedTopic& topic : topics_)
      if (status && topic.definition) status = copy_and_create(topic);
    for (const PlannedTopic& topic : topics_)
      if (status) status = report(topic);
    return status;
  }

 private:
  bool needs_take_over() const { return owner_.marker.cluster_id != cluster_id_; }

  Status identify_stores() {
    const Result<VersionedMarker> origin = read_store_marker(source_);
    if (!origin) return origin.error();
    const Result<std::string> cluster_id = cluster_.cluster_id();
    if (!cluster_id) return cluster_id.error();
    const Result<VersionedMarker> owner = read_store_marker(target_);
    if (!owner) {
      return Error{owner.code(), fmt::format("The cluster's store cannot be read: {}. {}",
                                             owner.error().message, kTargetAdvice)};
    }
    cluster_id_ = *cluster_id;
    owner_ = *owner;
    if (!needs_take_over()) return {};
    const bool is_source = owner->marker == origin->marker;
    if (is_source && order_.new_store_id) return {};
    return invalid_request(fmt::format(
        "The cluster {} is configured with {}, which belongs to the cluster {}. To restore a copy, "
        "give the brokers a quokka.remote.storage.url of their own{}",
        cluster_id_, target_.url(), owner->marker.cluster_id,
        is_source ? ". If the other cluster is gone for good, add --take-over instead" : ""));
  }

  Status plan() {
    auto catalog = read_catalog(source_, order_.topics);
    if (!catalog) return catalog.error();
    for (const CatalogTopic& topic : *catalog)
      if (topic.is_untiered()) out_ << "Skipping topic " << topic.name << ". " << kUntiered << "\n";
    std::erase_if(*catalog, [](const CatalogTopic& topic) { return topic.is_untiered(); });
    if (catalog->empty()) return invalid_request(source_.url() + " has no topics to restore");
    for (const CatalogTopic& topic : *catalog) {
      const auto existing = cluster_.topic_id(topic.name);
      if (!existing) return existing.error();
      const auto is_restored = [&](const CatalogTopic& each) { return each.id == *existing; };
      if (*existing && std::ranges::none_of(*catalog, is_restored)) {
        return invalid_request(fmt::format(
            "The cluster has another topic named {}, with the id {}. Delete it first, and keep "
            "clients from creating it automatically",
            topic.name, (*existing)->str()));
      }
      if (is_restored(topic)) topics_.push_back({topic});
      if (*existing) continue;
      if (std::ranges::count(*catalog, topic.name, &CatalogTopic::name) > 1) {
        return invalid_request(fmt::format(
            "The store has several topics named {0}. Choose one from quokka remote list, and "
            "restore it first with --topic {0} --topic-id ID",
            topic.name));
      }
      const auto definition = plan_restore(source_, topic, order_.overrides, cluster_.wall_now());
      if (!definition) return definition.error();
      for (int32_t index = 0; index < topic.partitions; ++index)
        if (Status safe = check_partition_copy(source_, target_, topic.folder(index)); !safe)
          return safe;
      topics_.push_back({topic, *definition});
      if (Status valid = validate(topics_.back()); !valid) return valid;
      print_definition(*definition);
    }
    return {};
  }

  Status validate(const PlannedTopic& topic) {
    return await_cluster(cluster_, order_.timeout, out_, [&] {
      const Status status = request_creation(topic, LeaderEpoch(1), true);
      return needs_take_over() && status.code() == kClusterHasNoStore ? Status() : status;
    });
  }

  void print_definition(const TopicDefinition& topic) {
    out_ << "Topic " << topic.name << " gets " << counted_noun(topic.partitions, "partition")
         << ", replication factor " << topic.replication_factor << " and these configs:\n";
    for (const auto& [key, value] : topic.configs) {
      out_ << "  " << escape_controls(key + "=" + value);
      if (key == "min.insync.replicas" && number_in(value) > topic.replication_factor)
        out_ << " (above the replication factor, so writes with acks=all will fail)";
      out_ << std::endl;
    }
  }

  // The brokers compare the store id with their own, which proves that they use `target_`.
  Status request_creation(const PlannedTopic& topic, LeaderEpoch epoch, bool validate_only) {
    TopicDefinition definition = *topic.definition;
    definition.configs[kRestoreConfig] =
        encode_restored_topic({owner_.marker.store_id, topic.stored.id, epoch});
    Status status = cluster_.create_topic(definition, validate_only);
    // Until the controller has noticed a take-over, its error names the former owner.
    if (status.code() == ErrorCode::INVALID_CONFIG &&
        status.error().message.find(kForeignStore + (needs_take_over() ? owner_.marker.cluster_id
                                                                       : "")) != std::string::npos)
      return Error{kClusterHasNoStore, "the controller has not accepted the store yet"};
    if (status.code() == kClusterHasOtherStore)
      return invalid_config(status.error().message + " " + kTargetAdvice);
    if (status.code() == ErrorCode::INVALID_REPLICATION_FACTOR)
      return invalid_request(status.error().message + " Add brokers, or pass --replication-factor");
    return status;
  }

  Status take_over() {
    // Only the validation of a new topic shows that the cluster has no store of its own.
    if (std::ranges::none_of(topics_, [](const auto& each) { return each.definition.has_value(); }))
      return invalid_request("The cluster has these topics already, so it takes no store over");
    const StoreMarker marker{*order_.new_store_id, cluster_id_};
    const auto written = target_.put_if(remote_layout::kMarkerKey,
                                        bytes_of(encode_store_marker(marker)), owner_.version);
    if (!written) return written.error();
    const Result<VersionedMarker> owner = read_store_marker(target_);
    if (!owner) return owner.error();
    if (owner->marker.cluster_id != cluster_id_) {
      return invalid_request(fmt::format("The cluster {} has taken over {} in the meantime",
                                         owner->marker.cluster_id, target_.url()));
    }
    out_ << "Took over " << target_.url() << ". The cluster "
         << escape_controls(owner_.marker.cluster_id) << " can no longer write to it." << std::endl;
    owner_ = *owner;
    return {};
  }

  Status copy_and_create(PlannedTopic& topic) {
    const CatalogTopic& stored = topic.stored;
    int32_t highest_epoch = 0;
    for (int32_t index = 0; index < stored.partitions; ++index) {
      const auto manifest = copy_partition(source_, target_, stored.folder(index), out_);
      if (!manifest) return manifest.error();
      highest_epoch = std::max(highest_epoch, manifest->leader_epoch.value);
      topic.ends.push_back(manifest->end);
    }
    if (highest_epoch > kFirstLeaderEpochMax - kEpochsSkipped)
      return invalid_request("The leader epochs of topic " + stored.name + " are too high");
    // A deletion removes topic.json first. Without it, partitions may have been copied as empty.
    const std::string key = remote_layout::topic_key(stored.name, stored.id);
    const auto document = source_.get(key, kRemoteDocumentBytesMax);
    if (!document) return document.error();
    if (!*document) return missing_object(source_, key);
    if (const auto written = target_.put_if(key, bytes_of((*document)->content), ""); !written)
      return written.error();
    return await_cluster(cluster_, order_.timeout, out_, [&] {
      const Status status =
          request_creation(topic, LeaderEpoch(highest_epoch + kEpochsSkipped), false);
      // An earlier attempt may have succeeded. report() compares the topic id.
      return status.code() == ErrorCode::TOPIC_ALREADY_EXISTS ? Status() : status;
    });
  }

  Result<std::vector<ServedOffsets>> served_offsets(const PlannedTopic& topic) {
    const CatalogTopic& stored = topic.stored;
    const auto id = cluster_.topic_id(stored.name);
    if (!id) return id.error();
    if (!*id) return not_yet("the brokers do not know topic " + stored.name + " yet");
    if (*id != stored.id) {
      return invalid_request("A client has created another topic named " + stored.name +
                             " in the meantime. Delete it, and run the command again");
    }
    auto served = cluster_.offsets(stored.name, stored.partitions);
    for (size_t i = 0; served && i < topic.ends.size(); ++i) {
      if ((*served)[i].end >= topic.ends[i]) continue;
      return not_yet(fmt::format("{}-{} ends at offset {}, but its manifest ends at {}",
                                 stored.name, i, (*served)[i].end.value, topic.ends[i].value));
    }
    return served;
  }

  Status report(const PlannedTopic& topic) {
    std::vector<std::vector<std::string>> rows;
    Status status = await_cluster(cluster_, order_.timeout, out_, [&]() -> Status {
      const auto served = served_offsets(topic);
      if (!served) return served.error();
      for (const auto& [start, end] : *served) {
        rows.push_back(
            {std::to_string(rows.size()), std::to_string(start.value), std::to_string(end.value)});
      }
      return {};
    });
    if (!status) return status;
    out_ << (topic.definition ? "\nRestored topic " : "\nThe cluster already has topic ")
         << topic.stored.name << " with the id " << topic.stored.id << ".\n"
         << text_of_columns({{"PARTITION", 9}, {"START-OFFSET", 12, true}, {"END-OFFSET"}}, rows)
         << std::flush;
    return {};
  }

  TieredCluster& cluster_;
  ObjectStore& source_;
  ObjectStore& target_;
  const RestoreOrder& order_;
  std::ostream& out_;
  std::string cluster_id_;
  VersionedMarker owner_;  // of the target
  std::vector<PlannedTopic> topics_;
};

}  // namespace
}  // namespace restore

Status restore_topics(TieredCluster& cluster, ObjectStore& source, ObjectStore& target,
                      const RestoreOrder& order, std::ostream& out) {
  return restore::Restore(cluster, source, target, order, out).run();
}

}  // namespace quokka
