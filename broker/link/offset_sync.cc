#include "broker/link/offset_sync.h"

#include <fmt/core.h>
#include <algorithm>
#include "broker/config/kafka4_features.h"
#include "broker/group/group_coordinator.h"
#include "broker/link/broker_orders.h"
#include "broker/link/source_groups.h"
#include "coord/link/promotion_proof.h"
#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

constexpr Duration kCommitTimeout = Duration::seconds(10), kResendInterval = Duration::seconds(60);

}  // namespace

OffsetSync::OffsetSync(LinkControl& control)
    : control_(control),
      coordinators_(control.context().broker_client("link-" + control.link()->name + "-commits",
                                                    kCommitTimeout)) {}

Async<Status> OffsetSync::run() {
  const std::set<std::string> promoted = std::exchange(next_final_, {});
  const bool resends = !promoted.empty() || control_.loop().now() >= next_resend_;
  const WallTime began = control_.loop().wall_now();
  const LinkPtr link = control_.link();
  std::vector<std::string> topics;
  std::set<std::string> stable;
  for (const auto& [topic, mirror] : link->mirrors) {
    if (!mirror.is_fetched()) continue;
    topics.push_back(mirror.source_topic);
    if (promoted.contains(topic)) stable.insert(mirror.source_topic);
  }
  LinkFacts& facts = control_.facts();
  if (topics.empty()) {
    facts.moved_groups.clear();
    co_return {};
  }
  const Result<SourceCluster> source = co_await control_.source().describe_topics(topics);
  if (!source) co_return source.error();
  const LinkProgress earlier = facts.progress;
  SourceGroups read =
      co_await read_source_groups(control_.source(), *source, link->options, stable);
  if (read.status) read.status = co_await check_unlisted_groups(read.groups);
  skip_finished_records(read.groups, *link, earlier);
  ledger_.begin(link, *source, std::move(read.groups), read.status.ok(), began);
  for (const auto& [id, group] : ledger_.groups()) {
    known_groups_.insert(id);
    facts.coordinator_topics.emplace(kGroupMetadataTopic);
    if (group.is_share() && control_.context().services().get<const Kafka4Features>().offered)
      facts.coordinator_topics.emplace(kShareGroupStateTopic);
  }
  SourceOffsets ends;
  if (ledger_.has_changes() || (resends && !ledger_.groups().empty()) || !promoted.empty())
    ends = co_await await_ends(*source);
  Status status = check_offsets_are_exact(*link, promoted, *source, facts.progress);
  if (!status) co_return status;
  status = co_await write(*link, ledger_.plan(ends, facts.progress, resends, promoted));
  facts.moved_groups = ledger_.moved_groups();
  if (!read.status || !status) co_return read.status ? status : read.status;
  std::erase_if(facts.offsets_at_ms,
                [&](const auto& each) { return !link->mirrors.contains(each.first); });
  for (const auto& [topic, at_ms] : ledger_.read_times())
    if (at_ms >= 0) facts.offsets_at_ms[topic] = at_ms;
  if (resends) next_resend_ = control_.loop().now() + kResendInterval;
  co_return {};
}

Async<Status> OffsetSync::check_unlisted_groups(const GroupsById& listed) {
  if (control_.facts().source_lacks_coordinator)
    co_return source_error(ErrorCode::LEADER_NOT_AVAILABLE, "a partition of __consumer_offsets");
  std::vector<std::string> unlisted;
  for (const std::string& group : known_groups_)
    if (!listed.contains(group)) unlisted.push_back(group);
  std::vector<Async<Status>> checks;
  for (const std::string& group : unlisted)
    checks.push_back(check_has_coordinator(control_.source(), group));
  const Status status = co_await first_error(checks);
  if (status) known_groups_.clear();
  co_return status;
}

Async<SourceOffsets> OffsetSync::await_ends(const SourceCluster& source) {
  const ListedOffsets listed = co_await control_.source().list_offsets(source, ledger_.partitions(),
                                                                       OffsetKind::high_watermark);
  SourceOffsets ends;
  for (const auto& [partition, end] : listed)
    if (end) ends[partition] = *end;
  for (const MonoTime began = control_.loop().now();;) {
    co_await control_.poll();
    const Duration waited = control_.loop().now() - began;
    if (!ledger_.awaits(ends, control_.facts().progress) || waited > OffsetLedger::kEndsWaitMax ||
        !next_final_.empty())
      co_return ends;
    const Duration delay = std::clamp(waited, Duration::millis(50), Duration::seconds(1));
    co_await pause_for(control_.loop(), delay);
  }
}

Async<Status> OffsetSync::write(const Link& link, std::vector<CopiedGroup> groups) {
  const ClusterViewPtr view = control_.view();
  std::map<BrokerId, std::vector<CopiedGroup>> by_coordinator;
  Status status;
  for (CopiedGroup& group : groups) {
    const auto index =
        control_.context().services().get<GroupCoordinator>().partition_of(group.group);
    const PartitionView* partition = index ? view->partition(kGroupMetadataTopic, *index) : nullptr;
    if (const auto& features = control_.context().services().get<const Kafka4Features>();
        group.is_share && !features.offered)
      status =
          invalid_request(why_not_offered("share groups", features.gate) + " To do without group " +
                          group.group + ", choose the others with `quokka link alter --group`.");
    else if (group.is_share && !control_.facts().progress.is_current())
      status = invalid_request("Share group " + group.group +
                               " needs a release after 0.4.0 on all brokers.");
    else if (partition != nullptr && partition->leader.value >= 0)
      by_coordinator[partition->leader].push_back(std::move(group));
    else
      status = Error{ErrorCode::COORDINATOR_NOT_AVAILABLE,
                     "Group " + group.group + " has no coordinator in this cluster yet."};
  }
  std::vector<Async<Status>> writes;
  for (auto& [broker, own] : by_coordinator)
    writes.push_back(
        write_to(broker, {.link = link.name, .revision = link.revision, .groups = std::move(own)}));
  const Status written = co_await first_error(writes);
  co_return status ? written : status;
}

Async<Status> OffsetSync::write_to(BrokerId coordinator, LinkOrders orders) {
  const auto results = co_await send_orders(control_.loop(), coordinators_, coordinator, orders);
  if (results) co_return ledger_.on_written(orders.groups, *results);
  co_return Error{results.code(),
                  fmt::format("Broker {} {}.", coordinator.value, results.error().message)};
}

}  // namespace quokka::links
