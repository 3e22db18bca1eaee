#include "broker/link/link_control.h"

#include <utility>

#include "broker/link/broker_orders.h"
#include "protocol/base/log.h"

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

Uuid draw_id(Random& random) {
  for (;;) {
    const uint64_t high = random.next();
    const Uuid id = Uuid::from_random(high, random.next());
    if (!id.is_reserved() && !id.str().starts_with('-')) return id;
  }
}

LinkControl::LinkControl(NodeContext& context, LinkStore& store, LinkPtr link)
    : context_(context),
      store_(store),
      link_(std::move(link)),
      source_(context, context.loop(), *link_),
      brokers_(context.broker_client("link-" + link_->name + "-orders", kPollTimeout)),
      scope_(context.loop()) {}

LinkPtr LinkControl::link() const {
  if (LinkPtr stored = store_.find(link_->name)) link_ = std::move(stored);
  return link_;
}

void LinkControl::change(Function<Status(Link&)> change, Function<void(Status)> done) {
  store_.change(
      link_->name,
      [ticket = scope_.ticket(), change = std::move(change)](Link& link) mutable -> Status {
        if (ticket.is_valid()) return change(link);
        return Error{ErrorCode::NOT_CONTROLLER, "The controller has changed."};
      },
      scope_.bind(std::move(done)));
}

void LinkControl::remove(Function<void(Status)> done) {
  store_.edit(
      link_->name,
      [](std::optional<Link>& link) {
        if (link && link->state == LinkState::deleting) link.reset();
        return Status();
      },
      std::move(done));
}

std::vector<SealOrder> LinkControl::seal_orders(const Link& link) const {
  const ClusterViewPtr view = context_.view().get();
  std::vector<SealOrder> orders;
  for (const auto& [topic, mirror] : link.mirrors) {
    if (mirror.state != MirrorState::promoting) continue;
    SealOrder& order = orders.emplace_back(SealOrder{mirror.id});
    for (int32_t index = 0; index < mirror.partition_count; ++index) {
      const PartitionView* partition = view->partition(topic, PartitionIndex(index));
      order.leader_epochs.push_back(partition == nullptr ? -1 : partition->leader_epoch.value);
    }
  }
  return orders;
}

void LinkControl::poll(std::vector<Uuid> realigned, Task done) {
  const LinkPtr current = link();
  const LinkOrders orders{.link = current->name,
                          .revision = current->revision,
                          .wants_progress = true,
                          .seals = seal_orders(*current),
                          .realigned = std::move(realigned),
                          .cuts = progress_.cuts()};
  const auto progress = std::make_shared<LinkProgress>();
  const auto gathering = Gathering::begin(
      context_.loop(), scope_.bind([this, progress, done = std::move(done)]() mutable {
        on_polled(std::move(*progress), std::move(done));
      }));
  const ClusterViewPtr view = context_.view().get();
  for (const BrokerView& broker : view->brokers()) {
    auto take = [progress, id = broker.id](const Result<OrderResults>& results) {
      if (results)
        progress->add(id, *results);
      else
        progress->add_silent(id, results.error().message);
    };
    send_orders(brokers_, broker.id, orders, gathering->expect<Result<OrderResults>>(take));
  }
  gathering->all_are_asked();
}

void LinkControl::on_polled(LinkProgress progress, Task done) {
  const MonoTime now = context_.loop().now();
  progress.inherit(progress_, *link(), now - std::exchange(polled_at_, now));
  progress_ = std::move(progress);
  const LinkPtr before = link();
  Link advanced = *before;
  advance_mirrors(advanced, progress_);
  if (advanced == *before) return done();
  change(
      [this](Link& stored) {
        advance_mirrors(stored, progress_);
        return Status();
      },
      [this, before, done = std::move(done)](const Status& status) mutable {
        if (!status)
          log_warn_every(Duration::seconds(10), "Cannot store the state of link {}: {}",
                         before->name, status.error().message);
        log_advances(*before, *link());
        done();
      });
}

}  // namespace quokka::links
