#include "tools/commands/remote/store_repair.h"

#include <fmt/core.h>

#include "coord/remote/layout.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/untrusted_text.h"
#include "tools/commands/balance/report_text.h"
#include "tools/commands/remote/store_verification.h"

namespace quokka {
namespace {

constexpr size_t kRepairLinesMax = 20;
constexpr int kRepairRoundsMax = 10;

std::string undecided_text(const RepairPlan& plan) {
  std::vector<OffsetSpan> firsts;
  for (const Offset offset : plan.undecided) firsts.push_back({offset, offset.next()});
  return "the transactions at offsets " + offsets_text(firsts);
}

// The retention is unlimited, because a guess could delete records.
Status write_topic_document(ObjectStore& store, const CatalogTopic& topic) {
  const RemoteTopic minimal{
      topic.name,
      topic.id,
      std::max(topic.partitions, 1),
      3,
      {{"remote.storage.enable", "true"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}},
      {}};
  const std::string key = remote_layout::topic_key(topic.name, topic.id);
  const auto old = store.get(key, kRemoteDocumentBytesMax);
  if (!old) return old.error();
  if (*old) {
    const Result<RemoteTopic> parsed = parse_remote_topic(key, (*old)->content);
    if (parsed && parsed->id == topic.id && parsed->name == topic.name) return {};
    const Bytes content = bytes_of((*old)->content);
    const std::string copy =
        fmt::format("{}topic-{:08x}.replaced.json",
                    remote_layout::topic_folder(topic.name, topic.id), crc32c(content));
    if (Status status = store.put(copy, body_of(content)); !status) return status;
  }
  // If the condition fails, the leader has written the real document.
  const auto written =
      store.put_if(key, bytes_of(encode_remote_topic(minimal)), *old ? (*old)->version : "");
  return written ? Status() : written.error();
}

class StoreRepair {
 public:
  StoreRepair(ObjectStore& store, const RepairOrder& order, WallTime now, std::ostream& out)
      : store_(store), order_(order), now_(now), out_(out) {}

  Result<int64_t> run() {
    if (const auto marker = read_store_marker(store_); !marker) return marker.error();
    const auto topics = selected_topics();
    if (!topics) return topics.error();
    for (const CatalogTopic& topic : *topics)
      if (const Status status = repair_topic(topic); !status) return status.error();
    if (order_.executes) {
      if (!rejection_) return rejection_.error();
      out_ << (is_needed_ ? "Checking the result.\n" : "There was nothing to repair.\n");
      return verify_store(
          store_, {order_.topics, VerifyDepth::listing, true, now_, order_.partition}, out_);
    }
    if (!rejection_) out_ << escape_controls(rejection_.error().message) << ".\n";
    if (!is_needed_)
      out_ << "There is nothing to repair.\n";
    else
      out_ << "Nothing has been changed. To repair, "
           << (rejection_ ? "" : "follow that advice and ") << "add --execute.\n";
    return int64_t{is_needed_ || !rejection_ ? 1 : 0};
  }

 private:
  // With an end offset, the operator vouches for a partition whose whole folder may be lost.
  Result<std::vector<CatalogTopic>> selected_topics() {
    const TopicSelection& selection = order_.topics;
    const bool has_end = order_.partition && order_.end_min > Offset(0);
    auto topics = read_catalog(store_, selection);
    if (has_end && topics.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) {
      if (!selection.id)
        return invalid_request(topics.error().message + ". If its folder is lost, add --topic-id");
      const std::string key = remote_layout::topic_key(selection.names[0], *selection.id);
      topics = std::vector<CatalogTopic>{
          {selection.names[0], *selection.id, missing_object(store_, key)}};
    }
    if (!topics || !order_.partition) return topics;
    if (topics->size() > 1)
      return invalid_request("The store has several topics of that name. Add --topic-id");
    CatalogTopic& topic = topics->front();
    if (*order_.partition >= topic.partitions && !has_end)
      return invalid_request("The store has no partition " +
                             topic.partition(*order_.partition).str());
    topic.partitions = std::max(topic.partitions, *order_.partition + 1);
    return topics;
  }

  Status repair_topic(const CatalogTopic& topic) {
    if (!topic.document && !is_damage(topic.document.code())) return topic.document.error();
    // A deletion removes topic.json first.
    const bool may_be_deleted =
        topic.document.code() == kMissingObject && order_.topics.names.empty();
    // A leader names the partition, and cannot update topic.json before the repair.
    if ((topic.is_untiered() && !order_.partition) || may_be_deleted) {
      out_ << "Skipping topic " << topic.name << ". "
           << (may_be_deleted ? "It has no topic.json, as during a deletion. To repair it, name it "
                                "with --topic."
                              : kUntiered)
           << "\n";
      return {};
    }
    for (int32_t index = 0; index < topic.partitions; ++index) {
      if (index != order_.partition.value_or(index)) continue;
      ManifestRepair repair(store_, topic.folder(index),
                            {.is_deep = order_.is_deep, .end_min = order_.end_min});
      const Result<RepairPlan> plan = repair.plan(now_);
      if (!plan) return plan.error();
      print_repair_plan(topic.partition(index), *plan, out_);
      is_needed_ |= plan->is_needed();
      if (Status accepted = check_losses(repair, *plan, order_.accepts_gaps); !accepted) {
        rejection_ = std::move(accepted);
      } else if (order_.executes && plan->is_needed()) {
        const auto repaired = repair_partition(repair, order_.accepts_gaps, now_);
        if (!repaired) return repaired.error();
      }
    }
    if (topic.document) return {};
    is_needed_ = true;
    out_ << "Topic " << topic.name << ": " << escape_controls(topic.document.error().message)
         << "\n  The new document has " << counted_noun(topic.partitions, "partition")
         << ", replication factor 3 and unlimited retention.\n";
    return order_.executes ? write_topic_document(store_, topic) : Status();
  }

  ObjectStore& store_;
  const RepairOrder& order_;
  const WallTime now_;
  std::ostream& out_;
  bool is_needed_ = false;
  Status rejection_;  // of the last partition that was left as it is
};

}  // namespace

std::string offsets_text(const std::vector<OffsetSpan>& spans) {
  std::string text;
  for (size_t i = 0; i < std::min(spans.size(), kRepairLinesMax); ++i) {
    text += (i > 0 ? ", " : "") + std::to_string(spans[i].first.value);
    if (spans[i].end > spans[i].first.next()) text += fmt::format(" to {}", spans[i].end.value - 1);
  }
  if (spans.size() > kRepairLinesMax)
    text += fmt::format(" and {} more ranges", spans.size() - kRepairLinesMax);
  return text;
}

void print_repair_plan(const TopicPartition& partition, const RepairPlan& plan, std::ostream& out) {
  const std::vector<OffsetSpan> gaps = gaps_in(plan.segments, plan.manifest.start);
  if (!plan.is_needed() && plan.findings.empty() && gaps.empty()) return;
  out << partition << ":\n";
  for (size_t i = 0; i < std::min(plan.findings.size(), kRepairLinesMax); ++i)
    out << "  " << escape_controls(plan.findings[i]) << ".\n";
  if (plan.findings.size() > kRepairLinesMax)
    out << "  There are " << plan.findings.size() - kRepairLinesMax << " more findings.\n";
  const auto rebuilt = [&](size_t segments, std::string_view what) {
    if (segments == 0) return;
    out << "  The " << what << " of " << counted_noun(static_cast<int64_t>(segments), "segment")
        << " will be rebuilt.\n";
  };
  rebuilt(plan.new_indexes.size(), "offset index and the time index");
  rebuilt(plan.new_txn_indexes.size(), "transaction index");
  if (plan.writes_manifest) {
    out << "  The new manifest has " << counted_noun(std::ssize(plan.segments), "segment")
        << ", starts at offset " << plan.manifest.start << " and ends at " << plan.manifest.end
        << ".\n";
  }
  if (!gaps.empty()) out << "  Offsets " << offsets_text(gaps) << " are missing.\n";
  if (!plan.undecided.empty()) out << "  The outcome of " << undecided_text(plan) << " is lost.\n";
  out << std::flush;
}

Status check_losses(const ManifestRepair& repair, const RepairPlan& plan, bool accepts_gaps) {
  const std::string url = object_url(repair.store(), repair.folder());
  if (!plan.archived.empty()) {
    return invalid_request(fmt::format(
        "{} has {} that cannot be read, the first at offset {}. Move their objects to a storage "
        "class that can be read, and remove the lifecycle rule",
        url, counted_noun(std::ssize(plan.archived), "archived segment"),
        plan.archived.front().base.value));
  }
  if (accepts_gaps || (plan.new_gaps.empty() && plan.undecided.empty())) return {};
  const bool has_gaps = !plan.new_gaps.empty();
  return Error{kMissingObject,
               fmt::format("{} lacks {}. Put the objects back, or wait for the bucket's "
                           "replication. To {}, add --accept-gaps",
                           url,
                           has_gaps ? "the offsets " + offsets_text(plan.new_gaps)
                                    : "the outcome of " + undecided_text(plan),
                           has_gaps ? "go on without those records" : "abort them")};
}

Result<RepairPlan> repair_partition(ManifestRepair& repair, bool accepts_gaps, WallTime now) {
  for (int round = 0; round < kRepairRoundsMax; ++round) {
    Result<RepairPlan> plan = repair.plan(now);
    if (!plan) return plan;
    Status status = check_losses(repair, *plan, accepts_gaps);
    if (status && !plan->is_needed()) return plan;
    if (status) status = repair.apply(*plan, repair.store());
    if (!status && status.code() != ErrorCode::INVALID_UPDATE_VERSION) return status.error();
  }
  return Error{ErrorCode::INVALID_UPDATE_VERSION,
               object_url(repair.store(), repair.folder()) +
                   " needs a repair again after each one. Pause its uploads with "
                   "remote.log.copy.disable=true, and run the command again"};
}

Result<int64_t> repair_store(ObjectStore& store, const RepairOrder& order, WallTime now,
                             std::ostream& out) {
  return StoreRepair(store, order, now, out).run();
}

}  // namespace quokka
