#include "tools/commands/remote/topic_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>

#include "coord/remote/layout.h"
#include "coord/remote/manifest_assembly.h"
#include "coord/topics/restored_topic.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/balance/report_text.h"
#include "tools/commands/remote/cluster_wait.h"
#include "tools/commands/remote/partition_copy.h"
#include "tools/commands/remote/restore_check.h"
#include "tools/commands/remote/store_repair.h"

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
  std::vector<std::unique_ptr<ManifestRepair>> sources = {};  // one for each partition
  std::vector<RemoteExtent> extents = {};                     // of the partitions in the target
  LeaderEpoch highest_epoch = {};
  Status examined = {};  // A failure of an existing topic does not hold up the others.
};

// The offsets from `from` on whose records the source has and the target lacks. The names decide,
// because a restored topic gives the offsets after its copy to other records.
std::vector<OffsetSpan> offsets_lacking(const RepairPlan& source, const RemoteSegments& target,
                                        Offset from, bool accepts_gaps) {
  std::vector<OffsetSpan> spans;
  for (const RemoteSegment& segment : source.segments) {
    Offset first = std::max({segment.name.base, source.manifest.start, from});
    const auto own = std::ranges::upper_bound(target, first, {}, &RemoteSegment::end);
    if (own != target.end() &&
        (own->name == segment.name || (accepts_gaps && own->is_gap() && own->name.base <= first)))
      first = own->end;
    if (segment.bytes == 0 || first >= segment.end) continue;
    if (spans.empty() || spans.back().end != first) spans.push_back({first, segment.end});
    spans.back().end = segment.end;
  }
  return spans;
}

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
      return check_topics();
    }
    if (status && needs_take_over()) status = take_over();
    for (PlannedTopic& topic : topics_)
      if (status && topic.definition) status = copy_and_create(topic);
    return status ? check_topics() : status;
  }

 private:
  // Returns the last failure, and prints the earlier ones.
  Status check_topics() {
    Status last;
    for (const PlannedTopic& topic : topics_) {
      Status status = topic.examined;
      if (status && !order_.is_dry_run) {
        status =
            check_restored_topic(cluster_, target_, {topic.stored, topic.definition, topic.extents},
                                 order_.timeout, out_);
        // Each of the other topics could take the whole timeout too.
        if (!status) {
          if (!last) out_ << escape_controls(last.error().message) << ".\n";
          return status;
        }
      }
      if (status) continue;
      if (!last) out_ << escape_controls(last.error().message) << ".\n";
      last = status;
    }
    return last;
  }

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
    const bool is_source = owner->marker == origin->marker;
    is_copy_ = !is_source;
    if (!needs_take_over()) return {};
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
    // Uploads that the manifest omitted when tiering was turned off stay for the grace period.
    const auto is_skipped = [&](const auto& topic) {
      return topic.is_untiered() && !order_.superseded;
    };
    for (const CatalogTopic& topic : *catalog)
      if (is_skipped(topic)) out_ << "Skipping topic " << topic.name << ". " << kUntiered << "\n";
    std::erase_if(*catalog, is_skipped);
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
      if (is_restored(topic)) {
        out_ << "Topic " << topic.name << " is in the cluster, so it is only checked." << std::endl;
        PlannedTopic& planned = topics_.emplace_back(PlannedTopic{topic});
        planned.examined = examine_existing(planned);
        if (order_.superseded && !planned.examined) return planned.examined;
      }
      if (*existing && !is_restored(topic)) {
        // A restored ZooKeeper can have the earlier one of two topics with this name.
        const std::string text = fmt::format(
            "The store has a second topic named {0}, with the id {1}, which may be an earlier or a "
            "later one. See quokka remote list. To check the cluster's own topic, add --topic-id "
            "{2}. To restore the other one, use another cluster, or delete {0} with all its "
            "current records first",
            topic.name, topic.id.str(), (*existing)->str());
        if (!order_.topics.names.empty()) return invalid_request(text);
        out_ << text << ".\n";
      }
      if (*existing) continue;
      if (std::ranges::count(*catalog, topic.name, &CatalogTopic::name) > 1) {
        return invalid_request(fmt::format(
            "The store has several topics named {0}. Choose one from quokka remote list, and "
            "restore it first with --topic {0} --topic-id ID",
            topic.name));
      }
      if (Status status = plan_topic(topics_.emplace_back(PlannedTopic{topic})); !status)
        return status;
    }
    std::stable_partition(topics_.begin(), topics_.end(),
                          [](const auto& each) { return each.definition.has_value(); });
    if (!order_.superseded || has_superseded_) return {};
    return invalid_request(
        fmt::format("No selected topic has {}. quokka remote verify prints the names",
                    remote_layout::name_text(*order_.superseded)));
  }

  Status plan_topic(PlannedTopic& topic) {
    const CatalogTopic& stored = topic.stored;
    if (!stored.document) {
      return Error{stored.document.code(),
                   fmt::format("Topic {0} cannot be restored: {1}. Run quokka remote repair "
                               "--topic {0}, or select other topics",
                               stored.name, stored.document.error().message)};
    }
    if (Status status = read_unassigned_logs(); !status) return status;
    const std::map<int32_t, Offset> held = held_ends(stored);
    std::vector<RemoteExtent> extents;
    Status accepted;
    for (int32_t index = 0; index < stored.partitions; ++index) {
      RepairOptions options{false, is_copy_, order_.superseded};
      options.unusable_lost_above = held.contains(index) ? held.at(index) : Offset(0);
      ManifestRepair& source = *topic.sources.emplace_back(
          std::make_unique<ManifestRepair>(source_, stored.folder(index), options));
      const Result<RepairPlan> repair = source.plan(cluster_.wall_now());
      if (!repair) return repair.error();
      print_repair_plan(stored.partition(index), *repair, out_);
      if (accepted) accepted = check_losses(source, *repair, order_.accepts_gaps);
      if (Status safe = check_partition_copy(source, *repair, target_); !safe) return safe;
      has_superseded_ |= repair->has_history;
      extents.push_back(extent_of(*repair));
    }
    if (!accepted) return accepted;
    const auto definition = plan_restore(stored, extents, order_.overrides, cluster_.wall_now());
    if (!definition) return definition.error();
    topic.definition = *definition;
    Status status = place(topic);
    if (status) status = check_holders(*topic.definition, held);
    if (status) status = validate(topic);
    if (status) print_definition(*topic.definition);
    return status;
  }

  Status read_unassigned_logs() {
    return await_cluster(cluster_, order_.timeout, out_, [&]() -> Status {
      if (!unassigned_) unassigned_ = cluster_.unassigned_logs();
      return unassigned_ ? Status() : unassigned_.error();
    });
  }

  // The highest log end offset of each partition that a running broker has a log of.
  std::map<int32_t, Offset> held_ends(const CatalogTopic& topic) const {
    std::map<int32_t, Offset> ends;
    for (const auto& [broker, logs] : *unassigned_) {
      for (const UnassignedLog& log : logs) {
        if (log.topic_id != topic.id || log.partition.topic != topic.name) continue;
        Offset& end = ends.try_emplace(log.partition.partition.value, log.end).first->second;
        end = std::max(end, log.end);
      }
    }
    return ends;
  }

  Status check_holders(const TopicDefinition& topic, const std::map<int32_t, Offset>& held) {
    if (held.empty() && (is_copy_ || needs_take_over())) return {};
    bool is_complete = true;
    for (int32_t index = 0; index < topic.partitions; ++index) {
      if (held.contains(index)) continue;
      out_ << "No running broker has a log of " << topic.name << "-" << index << ".\n";
      is_complete = false;
    }
    if (is_complete) return {};
    out_ << "If brokers are down, the records of those partitions that were not uploaded are on "
            "them, and the restored topic will lack those records."
         << std::endl;
    if (held.empty() || order_.accepts_gaps) return {};
    return invalid_request("The running brokers have logs of only some partitions of topic " +
                           topic.name +
                           ". Start all brokers. To go on without the records that "
                           "were not uploaded, add --accept-gaps");
  }

  Status place(PlannedTopic& topic) {
    topic.highest_epoch =
        place_on_unassigned_logs(*topic.definition, topic.stored.id, *unassigned_);
    if (!order_.superseded || topic.definition->assignment.empty()) return {};
    return invalid_request("The brokers still have logs of topic " + topic.stored.name +
                           ", which would replace the superseded records. Use another cluster");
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
    if (!topic.assignment.empty())
      out_ << "Its replicas are placed on the brokers that still have its logs." << std::endl;
  }

  // The brokers compare the store id with their own, which proves that they use `target_`.
  Status request_creation(const PlannedTopic& topic, LeaderEpoch epoch, bool validate_only) {
    TopicDefinition definition = *topic.definition;
    definition.configs[kRestoreConfig] =
        encode_restored_topic({owner_.marker.store_id, topic.stored.id, epoch});
    Status status = cluster_.create_topic(definition, validate_only);
    // Until the controller has noticed a take-over, its error names the former owner.
    if (status.code() == ErrorCode::INVALID_CONFIG &&
        status.error().message.contains(kForeignStore +
                                        (needs_take_over() ? owner_.marker.cluster_id : "")))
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
    int32_t highest_epoch = std::max(0, topic.highest_epoch.value);
    for (const std::unique_ptr<ManifestRepair>& source : std::exchange(topic.sources, {})) {
      const auto copied =
          copy_partition(*source, target_, order_.accepts_gaps, cluster_.wall_now(), out_);
      if (!copied) return copied.error();
      highest_epoch = std::max(highest_epoch, copied->highest_epoch.value);
      topic.extents.push_back(extent_of(*copied));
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
      // An earlier attempt may have succeeded. The final check compares the topic id.
      return status.code() == ErrorCode::TOPIC_ALREADY_EXISTS ? Status() : status;
    });
  }

  // An earlier run has created the topic, or the cluster has never lost it.
  Status examine_existing(PlannedTopic& topic) {
    const CatalogTopic& stored = topic.stored;
    Result<Properties> configs = cluster_.topic_overrides(stored.name);
    if (!configs) return configs.error();
    const bool is_tiered = boolean_in((*configs)["remote.storage.enable"]).value_or(false);
    for (int32_t index = 0; index < stored.partitions; ++index) {
      const Result<RemoteExtent> extent = examine_partition(stored, index, is_tiered);
      if (!extent) return extent.error();
      topic.extents.push_back(*extent);
    }
    return {};
  }

  // Returns the offsets that the cluster must serve. It writes nothing, because the topic is in
  // use.
  Result<RemoteExtent> examine_partition(const CatalogTopic& topic, int32_t index, bool is_tiered) {
    const std::string folder = topic.folder(index);
    const Result<StoredManifest> own =
        is_tiered ? read_required_manifest(target_, folder) : read_manifest(target_, folder);
    if (!own) return own.error();
    Result<FlatManifest> flat = flatten_manifest(target_, folder, own->manifest);
    if (!flat) return flat.error();
    RepairPlan listed;
    listed.manifest = own->manifest;
    listed.segments = std::move(flat->segments);
    if (!is_copy_ && !order_.superseded) return extent_of(listed);

    const Result<RepairPlan> source =
        ManifestRepair(source_, folder, {false, is_copy_, order_.superseded})
            .plan(cluster_.wall_now());
    if (!source) return source.error();
    has_superseded_ |= source->has_history;
    // Without a remote log, only the offsets can be compared. A recall leaves an empty manifest.
    if (!is_tiered && !source->has_history) {
      const Offset end = source->manifest.end;
      return own->exists() ? RemoteExtent{end, end} : extent_of(*source);
    }
    // Retention may have deleted copied records. Superseded ones can lie below the start of a log.
    const Offset from = source->has_history ? Offset(0) : listed.manifest.start;
    const std::vector<OffsetSpan> lacking =
        offsets_lacking(*source, listed.segments, from, order_.accepts_gaps);
    if (lacking.empty()) return extent_of(listed);
    return invalid_request(fmt::format(
        "The cluster has {}, but not the records that {} has at the offsets {}. {}",
        topic.partition(index).str(), source_.url(), offsets_text(lacking),
        is_copy_
            ? "Restore into another cluster, or delete the topic in this one and restore it again"
            : "Restore into another cluster with its own prefix"));
  }

  TieredCluster& cluster_;
  ObjectStore& source_;
  ObjectStore& target_;
  const RestoreOrder& order_;
  std::ostream& out_;
  std::string cluster_id_;
  VersionedMarker owner_;  // of the target
  bool is_copy_ = false;   // The stores are known to differ.
  bool has_superseded_ = false;
  Result<UnassignedLogs> unassigned_ = Error();  // It is read once.
  std::vector<PlannedTopic> topics_;
};

}  // namespace
}  // namespace restore

Status restore_topics(TieredCluster& cluster, ObjectStore& source, ObjectStore& target,
                      const RestoreOrder& order, std::ostream& out) {
  return restore::Restore(cluster, source, target, order, out).run();
}

}  // namespace quokka
