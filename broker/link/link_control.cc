#include "broker/link/link_control.h"

#include <utility>

#include "broker/link/broker_orders.h"
#include "broker/topics/topic_creation.h"
#include "coord/link/link_edits.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

constexpr Duration kPollTimeout = Duration::seconds(4);

void log_advances(const Link& before, const Link& after) {
  for (const auto& [topic, now] : after.mirrors) {
    const auto then = before.mirrors.find(topic);
    if (then == before.mirrors.end() || then->second.id != now.id) continue;
    if (then->second.stop_reason.empty() && !now.stop_reason.empty())
      log_error("The mirror {} of link {} has stopped, and keeps its records: {}", topic,
                after.name, now.stop_reason);
    if (now.state != MirrorState::promoted || then->second.state == now.state) continue;
    if (then->second.state == MirrorState::promoting)
      log_info("The mirror {} of link {} is promoted, and takes writes", topic, after.name);
    else
      log_warn(
          "Topic {} stays writable: ZooKeeper has it as a mirror of link {}, but a broker "
          "remembers its promotion. ZooKeeper was probably restored from a backup",
          topic, after.name);
  }
}

}  // namespace

LinkControl::LinkControl(NodeContext& context, LinkStore& store, LinkPtr link)
    : context_(context),
      store_(store),
      link_(std::move(link)),
      source_(context, context.loop(), *link_),
      brokers_(context.broker_client("link-" + link_->name + "-orders", kPollTimeout)),
      facts_{.cluster_id = cluster_id()} {}

const std::string& LinkControl::cluster_id() const {
  return context_.services().get<const BrokerIdentity>().cluster_id;
}

LinkPtr LinkControl::link() const {
  if (LinkPtr stored = store_.find(link_->name)) link_ = std::move(stored);
  return link_;
}

Async<Status> LinkControl::change(const Change& change) {
  const LinkStore::Edit edit = [&](std::optional<Link>& stored) {
    return stored ? change(*stored) : no_such_link(link_->name);
  };
  co_return co_await store_.edit(link_->name, edit);
}

Async<Status> LinkControl::update(const Update& update) {
  Link updated = *link();
  update(updated);
  if (updated == *link()) co_return {};
  const Change apply = [&](Link& stored) {
    update(stored);
    return Status();
  };
  co_return co_await change(apply);
}

void LinkControl::prepare_coordinators() {
  const LinkPtr current = link();
  for (const auto& [topic, mirror] : current->mirrors)
    for (int32_t index = 0; index < mirror.partition_count; ++index)
      if (const auto* found = facts_.progress.find(mirror, index);
          found != nullptr && found->has_transactions)
        facts_.coordinator_topics.emplace(kTransactionStateTopic);
  facts_.obstacles =
      find_obstacles(facts_.coordinator_topics, *view(), [this](const std::string& topic) {
        return context_.topic_configs().settings_of(topic)->min_insync_replicas;
      });
  if (loop().now() < next_creation_) return;
  for (const std::string& topic : facts_.coordinator_topics) {
    if (view()->topic(topic) != nullptr) continue;
    context_.services().get<TopicCreator>().create_for_coordinator(topic, requester());
    next_creation_ = loop().now() + Duration::seconds(1);
  }
}

std::vector<SealOrder> LinkControl::seal_orders(const Link& link) const {
  const ClusterViewPtr view = context_.view().get();
  std::vector<SealOrder> orders;
  for (const auto& [topic, mirror] : link.mirrors) {
    if (mirror.state != MirrorState::promoting || !facts_.progress.has_reports()) continue;
    SealOrder& order = orders.emplace_back(SealOrder{mirror.id, {}, facts_.progress.is_current()});
    for (int32_t index = 0; index < mirror.partition_count; ++index) {
      const PartitionView* partition = view->partition(topic, PartitionIndex(index));
      order.leader_epochs.push_back(partition == nullptr ? -1 : partition->leader_epoch.value);
    }
  }
  return orders;
}

Async<NoResult> LinkControl::poll(std::vector<Uuid> realigned, Realignment realignment) {
  const LinkPtr polled = link();
  const MonoTime began = loop().now();
  const LinkOrders orders{.link = polled->name,
                          .revision = polled->revision,
                          .wants_progress = true,
                          .seals = seal_orders(*polled),
                          .realigned = std::move(realigned),
                          .cuts = facts_.progress.cuts(),
                          .realignment = realignment};
  const ResultsByBroker responses = co_await send_to_all(context_, brokers_, orders);
  if (began < facts_.polled_at) co_return {};  // A later poll has overtaken this one.
  LinkProgress progress;
  for (const auto& [broker, results] : responses)
    results ? progress.add(broker, *results) : progress.add_silent(broker, results.error().message);
  const LinkPtr before = link();
  progress.check_seals(*polled, *view());
  progress.inherit(facts_.progress, *before, began - std::exchange(facts_.polled_at, began));
  facts_.progress = std::move(progress);
  prepare_coordinators();
  const Update advance = [this](Link& stored) {
    advance_mirrors(stored, facts_.progress);
    if (!facts_.progress.silent().empty()) return;
    if (!facts_.progress.is_current())
      stored.marks_offsets_since_ms = 0;
    else if (stored.marks_offsets_since_ms == 0)
      stored.marks_offsets_since_ms = loop().wall_now().ms;
  };
  const Status status = co_await update(advance);
  if (!status)
    log_warn_every(Duration::seconds(10), "Cannot store the state of link {}: {}", before->name,
                   status.error().message);
  log_advances(*before, *link());
  co_return {};
}

}  // namespace quokka::links
