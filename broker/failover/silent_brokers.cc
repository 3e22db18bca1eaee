#include "broker/failover/silent_brokers.h"

#include <algorithm>
#include <utility>

#include "protocol/base/log.h"
#include "protocol/messages/api_versions.h"

namespace quokka {
namespace {

constexpr Duration kSilenceProbeTimeout = Duration::millis(500);
// A client that lost all its healthy connections at once would send its Metadata request to the
// silent broker, so the brokers take turns.
constexpr int64_t kDisconnectTurns = 3, kDisconnectTurnMs = 400;

}  // namespace

SilentBrokers::SilentBrokers(NodeContext& context)
    : context_(context), client_(context.broker_client("suspect-probe", kSilenceProbeTimeout)) {
  context.services().provide(redirection_);
}

void SilentBrokers::tick() {
  const ClusterViewPtr view = client_.view();
  bool has_recovered = false;
  std::erase_if(is_silent_, [&](const auto& each) {
    const BrokerView* broker = view->broker(each.first);
    if (broker == nullptr) return true;  // This is no recovery: clients may still wait for it.
    has_recovered = has_recovered || (each.second && !broker->is_suspected);
    return !broker->is_suspected;
  });
  if (has_recovered && std::ranges::none_of(is_silent_, [](const auto& it) { return it.second; }))
    redirection_.end_disconnects();
  for (const BrokerView& broker : view->brokers()) {
    const bool is_other_suspect = broker.is_suspected && broker.id != context_.self();
    if (is_other_suspect && is_silent_.try_emplace(broker.id, false).second) probe(broker.id);
  }
  unlist_idle_brokers(*view);
}

void SilentBrokers::probe(BrokerId suspect) {
  const MonoTime overdue_at = context_.loop().now() + Duration{kSilenceProbeTimeout.us / 2};
  client_.send<ApiVersionsResponse>(
      suspect, ApiVersionsRequest(), {.version = 0},
      [this, suspect, overdue_at](const Result<Answer<ApiVersionsResponse>>& response) {
        if (response || response.error().message.ends_with(kConnectionRefused)) return;
        if (context_.loop().now() >= overdue_at) on_silent(suspect);
      });
}

void SilentBrokers::on_silent(BrokerId suspect) {
  const auto found = is_silent_.find(suspect);
  if (found == is_silent_.end()) return;
  found->second = true;
  const ClusterViewPtr view = client_.view();
  unlist_idle_brokers(*view);
  const int64_t rank = std::ranges::count_if(view->brokers(), [this](const BrokerView& each) {
    return each.id < context_.self() && !each.is_suspected;
  });
  redirection_.begin_disconnects(context_.loop().now() +
                                 Duration::millis(rank % kDisconnectTurns * kDisconnectTurnMs));
  log_info(
      "Closing the connections of librdkafka producers and consumers once, so that they refresh "
      "their metadata: suspected broker {} does not respond, and they may be waiting for it",
      suspect);
}

// Clients must still find a suspect that is a leader or the controller.
void SilentBrokers::unlist_idle_brokers(const ClusterView& view) {
  std::set<BrokerId> idle;
  for (const auto& [id, is_silent] : is_silent_)
    if (is_silent && id != view.controller()) idle.insert(id);
  if (view.revision() == unlisted_in_ && idle == candidates_) return;
  unlisted_in_ = view.revision();
  candidates_ = idle;
  if (!idle.empty()) {
    view.for_each_topic([&idle](const TopicView& topic) {
      for (const PartitionView& partition : topic.partitions) idle.erase(partition.leader);
    });
  }
  redirection_.set_unlisted(std::move(idle));
}

}  // namespace quokka
