#include "broker/link/group_rewinder.h"

#include <fmt/core.h>

#include <utility>

#include "broker/link/broker_orders.h"
#include "broker/link/offset_rewind.h"
#include "coord/link/rewind_rules.h"
#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

constexpr Duration kRewindTimeout = Duration::seconds(15);
// A cut is relayed for this long, so that it also reaches a coordinator that was loading.
constexpr Duration kCutLifetime = Duration::seconds(120);

int32_t offsets_partition_count(const ClusterView& view) {
  const TopicView* topic = view.topic(kGroupMetadataTopic);
  return topic == nullptr ? 0 : static_cast<int32_t>(topic->partitions.size());
}

Async<Result<std::vector<OrderResults>>> ask_all(NodeContext& context, BrokerClient& client,
                                                 const LinkOrders& orders) {
  const ResultsByBroker responses = co_await send_to_all(context, client, orders);
  std::vector<OrderResults> brokers;
  for (const auto& [broker, results] : responses) {
    if (!results || results->has_failed_fsync)
      co_return Error{
          ErrorCode::COORDINATOR_NOT_AVAILABLE,
          fmt::format("Its groups must be rewound before its extra records are set "
                      "aside, but broker {} {}.",
                      broker.value,
                      results ? "has not fsynced their offsets yet" : results.error().message)};
    brokers.push_back(*results);
  }
  co_return brokers;
}

}  // namespace

void GroupRewinder::rewind(MirrorCut cut, Function<void(Status)> done) {
  scope_.post([this, cut = std::move(cut), done = std::move(done)]() mutable {
    next_.cuts.push_back(std::move(cut));
    next_.waiting.push_back(std::move(done));
    if (!std::exchange(is_sending_, true)) spawn(scope_, send_batches());
  });
}

// Each order makes the coordinators read all groups, so one serves all cuts that are waiting.
Async<NoResult> GroupRewinder::send_batches() {
  while (!next_.cuts.empty()) {
    Batch batch = std::exchange(next_, {});
    const std::vector<Status> statuses = co_await order_rewinds(std::move(batch.cuts));
    for (size_t i = 0; i < statuses.size(); ++i) batch.waiting[i](statuses[i]);
  }
  is_sending_ = false;
  co_return {};
}

Async<std::vector<Status>> GroupRewinder::order_rewinds(std::vector<MirrorCut> cuts) {
  for (MirrorCut& cut : cuts) cut.at_ms = context_.loop().wall_now().ms;
  const LinkOrders orders{.cuts = cuts, .awaits_rewind = true};
  BrokerClient client = context_.broker_client("link-rewind", kRewindTimeout);
  const Result<std::vector<OrderResults>> brokers = co_await ask_all(context_, client, orders);
  if (!brokers) co_return std::vector<Status>(cuts.size(), brokers.error());
  std::vector<Status> statuses =
      check_rewinds(cuts, *brokers, offsets_partition_count(*context_.view().get()));
  if (std::ranges::none_of(statuses, &Status::ok)) co_return statuses;
  // A power failure could otherwise keep the truncation, which is fsynced, and lose the rewind.
  // This is an order of its own, because a rewind also writes to the logs of other brokers.
  const LinkOrders fsync{.awaits_fsync = true};
  const Result<std::vector<OrderResults>> synced = co_await ask_all(context_, client, fsync);
  if (!synced) co_return std::vector<Status>(cuts.size(), synced.error());
  if (!std::ranges::all_of(*brokers, &OrderResults::is_current))
    for (size_t i = 0; i < cuts.size(); ++i)
      if (statuses[i]) unconfirmed_[cuts[i]] = context_.loop().now();
  co_return statuses;
}

void GroupRewinder::on_relayed(std::vector<MirrorCut> cuts) {
  const MonoTime now = context_.loop().now();
  const auto is_old = [now](const auto& each) { return now - each.second > kCutLifetime; };
  std::erase_if(unconfirmed_, is_old);
  std::erase_if(applied_, is_old);
  std::erase_if(cuts, [&](const MirrorCut& cut) { return !applied_.emplace(cut, now).second; });
  if (cuts.empty()) return;
  spawn(scope_, rewind_after_truncation(context_, cuts), [this, cuts](bool is_complete) {
    if (is_complete) return;
    for (const MirrorCut& cut : cuts) applied_.erase(cut);  // The next poll repeats them.
  });
}

std::vector<MirrorCut> GroupRewinder::unconfirmed_cuts(const Link& link) const {
  std::vector<MirrorCut> cuts;
  for (const auto& [cut, at] : unconfirmed_)
    if (link.mirrors.contains(cut.topic)) cuts.push_back(cut);
  return cuts;
}

}  // namespace quokka::links
