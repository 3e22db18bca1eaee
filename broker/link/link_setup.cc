#include "broker/link/link_setup.h"

#include <algorithm>
#include "broker/link/broker_orders.h"
#include "broker/link/link_control.h"
#include "broker/link/source_credentials.h"
#include "broker/link/source_groups.h"
#include "broker/link/source_queries.h"
#include "broker/log/log_directories.h"
#include "broker/security/authorizer.h"
#include "coord/link/setup_plan.h"
#include "coord/registration/producer_id_block.h"

namespace quokka::links {
namespace {

// Stored secrets are encrypted again, which moves them to a new password.encoder.secret.
Async<Status> seal_security(NodeContext& context, const LinkCommand& command, Link& link) {
  if (!command.changes.security && context.config().password_encoder_old_secret.empty())
    co_return {};
  auto seal = [&config = context.config(), given = command.changes.security,
               stored = link.security]() -> Result<Properties> {
    const Result<Properties> plain = given ? *given : open_source_security(stored, config);
    return plain ? seal_source_security(*plain, config) : plain;
  };
  Awaited<Result<Properties>> sealing(context.loop());
  context.on_pool(std::move(seal), sealing.callback());
  const Result<Properties> sealed = co_await sealing;
  if (!sealed) co_return sealed.error();
  link.security = *sealed;
  co_return {};
}

Async<Status> check_source(NodeContext& context, SetupPlan& plan) {
  const Link& link = plan.link();
  SourceClient source(context, context.loop(), link);
  const SourceClient::Wanted everything{std::nullopt, true};
  const Result<SourceCluster> cluster = co_await source.describe(everything);
  if (Status usable = plan.on_source(cluster); !usable) co_return usable;
  if (!is_protocol_version_at_least(context.config().inter_broker_protocol_version, "2.8-IV0"))
    co_return invalid_request("Links need inter.broker.protocol.version 2.8 or later.");
  LinkOrders orders{link.name};
  orders.candidate =
      Link{link.name, link.state, link.options, link.source_cluster_id, link.security};
  const auto brokers = co_await ask_all_brokers(context, orders);
  if (!brokers) co_return brokers.error();
  const auto their_links = co_await read_source_links(source);
  if (Status planned = plan.plan_topics(their_links); !planned) co_return planned;
  if (plan.adopts() && !std::ranges::all_of(*brokers, &OrderResults::is_current))
    co_return invalid_request(
        "A broker runs Quokka 0.4.0, which cannot adopt a topic. Upgrade it.");
  const auto tails = co_await check_tails(context, link.name, plan.forks());
  if (!tails) co_return tails.error();
  std::ranges::copy(*tails, std::back_inserter(plan.report().steps));
  const Result<int16_t> configs =
      co_await source.prepare(source.responsive_broker(), ApiKey::DESCRIBE_CONFIGS);
  if (configs.code() == ErrorCode::UNSUPPORTED_VERSION)
    plan.report().warnings.push_back(configs.error().message +
                                     " The mirrors get no compaction and no retention limit.");
  if (link.options.copies_offsets) {
    const std::set<std::string> no_topics;
    const SourceGroups read =
        co_await read_source_groups(source, *cluster, link.options, no_topics);
    if (Status planned = plan.plan_groups(read.groups, read.status); !planned) co_return planned;
  }
  if (!link.options.copies_acls) co_return {};
  if (!context.services().get<const Authorizer>().enabled())
    co_return invalid_request("--copy-acls needs authorizer.class.name in this cluster.");
  plan.report().steps.emplace_back(
      "Copy the ACLs of the topics, the groups and all transactional ids.");
  const auto acls = co_await read_source_acls(source);
  co_return acls ? Status() : acls.error();
}

// A producer that moves here without a restart keeps the id that the source gave it. The batches
// of a new producer with the same id could pass for its duplicates.
Async<Status> move_producer_ids(NodeContext& context) {
  const uint64_t drawn = (uint64_t{1} << 40) + (context.ports().random.next() >> 16);
  Awaited<Status> moved(context.loop());
  skip_producer_ids(context.services().get<ZookeeperSession>(), static_cast<int64_t>(drawn),
                    moved.callback());
  co_return co_await moved;
}

}  // namespace

Async<Result<LinksReport>> set_up_link(NodeContext& context, LinkStore& store,
                                       const LinkCommand& command) {
  SetupPlan plan(command,
                 {context.services().get<const BrokerIdentity>().cluster_id, context.view().get(),
                  store.links(), context.services().get<LogDirectories>().lost_mirrors(),
                  context.configuration().get()->config.default_replication_factor,
                  context.loop().wall_now(), random_of(context)});
  const LinkPtr before = store.find(command.name);
  Status status = plan.draft(before && has_secrets(before->security));
  if (status) status = co_await seal_security(context, command, plan.link());
  if (status && plan.needs_source()) status = co_await check_source(context, plan);
  if (status.code() == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) co_return status.error();
  // The tool would repeat any retriable error, but the others are about the source.
  if (!status) co_return invalid_request(status.error().message);
  if (!command.is_executed) co_return plan.report();
  if (plan.is_new()) status = co_await move_producer_ids(context);
  const LinkStore::Edit edit = [&](std::optional<Link>& stored) { return plan.store(stored); };
  if (status) status = co_await store.edit(command.name, edit);
  if (!status) co_return status.error();
  plan.report().waits_for = "The brokers are reading the link.";
  co_return plan.report();
}

Async<Result<LinksReport>> fence_topics(NodeContext& context, LinkStore& store,
                                        const LinkCommand& command) {
  const bool fences = command.action == LinkAction::fence;
  if (!store.find(command.name) && (!fences || store.links().size() >= kLinksMax))
    co_return no_such_link(command.name);
  LinksReport report;
  bool has_source = false;
  const LinkStore::Edit edit = [&](std::optional<Link>& stored) -> Status {
    Link link = stored.value_or(Link{command.name, LinkState::ended});
    const auto topics = change_fence(link, command, *context.view().get(), store.links());
    if (!topics) return topics.error();
    report.selected_topics = *topics;
    has_source = !link.source_cluster_id.empty();
    if (command.is_executed) stored = std::move(link);
    return {};
  };
  const Status status = co_await store.edit(command.name, edit);
  if (!status) co_return status.error();
  if (report.selected_topics.empty() && !command.is_repeated && has_source)
    co_return invalid_request(
        "The link fences no such topic in this cluster. For `unfence`, --bootstrap-server names "
        "the source.");
  if (!report.selected_topics.empty())
    report.steps.push_back(
        (fences ? "Reject writes to these topics: " : "Take writes to these topics again: ") +
        list_text(report.selected_topics) + ".");
  if (!command.is_executed) co_return report;
  const LinkPtr link = store.find(command.name);
  if (!link) co_return no_such_link(command.name);
  const LinkOrders orders{link->name, link->revision};
  const auto all = co_await ask_all_brokers(context, orders);
  if (!all)
    report.waits_for = all.error().message;
  else if (fences && !std::ranges::all_of(*all, &OrderResults::is_current))
    co_return invalid_request(
        "A broker runs Quokka 0.4.0, and still takes writes. Upgrade it, or run `quokka link "
        "unfence`.");
  else if (std::ranges::any_of(
               *all, [&](const OrderResults& each) { return each.revision < link->revision; }))
    report.waits_for = "The brokers are reading the link.";
  co_return report;
}

}  // namespace quokka::links
