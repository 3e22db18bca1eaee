#include "broker/link/link_setup.h"

#include <utility>

#include "broker/link/broker_orders.h"
#include "broker/link/link_control.h"
#include "broker/link/source_credentials.h"
#include "broker/link/topic_sync.h"
#include "broker/security/authorizer.h"
#include "coord/causes/problem.h"
#include "coord/link/link_edits.h"
#include "coord/link/link_znode.h"
#include "coord/link/topic_selection.h"
#include "coord/registration/producer_id_block.h"

namespace quokka::links {
namespace {

constexpr Duration kBrokerCheckTimeout = Duration::seconds(15);

bool allows(int32_t operations, Operation operation) {
  return operations == INT32_MIN || (operations & 1 << static_cast<int>(operation)) != 0;
}

Status check_topic_acls(const NewMirrors& found, const SourceCluster& source) {
  for (const auto& [topic, mirror] : found.mirrors)
    for (const Operation needed : {Operation::read, Operation::describe_configs})
      if (!allows(source.topics.at(mirror.source_topic).operations, needed))
        return invalid_request(fmt::format(
            "The link's user lacks {0} on topic {1} in the source. Add the ACL there with "
            "kafka-acls.sh --add --operation {0} --topic {1} --allow-principal User:NAME.",
            name(needed), mirror.source_topic));
  return {};
}

// A mirror that has an id was reversed by an earlier command, and may have copied past its forks.
// The other cluster has no record of the partitions that were added here after its promotion.
std::vector<int64_t> forks_of(const Mirror& mirror) {
  std::vector<int64_t> forks;
  if (mirror.id.is_zero()) forks = mirror.fork_offsets;
  forks.resize(static_cast<size_t>(mirror.partition_count), forks.empty() ? -1 : 0);
  return forks;
}

Error with_connection_advice(const Error& error) {
  if (error.code != ErrorCode::NETWORK_EXCEPTION && error.code != ErrorCode::REQUEST_TIMED_OUT)
    return error;
  return {error.code, error.message +
                          " The brokers of this cluster connect to the source, not this tool. "
                          "Check --source-bootstrap-server, and security.protocol in "
                          "--source-config. The source must run Kafka 2.8 or later."};
}

}  // namespace

LinkSetup::LinkSetup(NodeContext& context, LinkStore& store, LinkCommand command)
    : context_(context),
      store_(store),
      command_(std::move(command)),
      before_(store.find(command_.name)),
      brokers_(context.broker_client("link-check", kBrokerCheckTimeout)),
      scope_(context.loop()) {}

const std::string& LinkSetup::own_cluster_id() const {
  return context_.services().get<const BrokerIdentity>().cluster_id;
}

bool LinkSetup::needs_source() const {
  const LinkChanges& changes = command_.changes;
  return command_.action != LinkAction::alter || changes.source_servers || changes.security ||
         changes.topics || changes.excluded_topics || changes.groups ||
         changes.copies_offsets == true || changes.copies_acls == true;
}

void LinkSetup::run(Function<void(Result<LinksReport>)> done) {
  done_ = std::move(done);
  steps_ = {&LinkSetup::seal_security};
  if (needs_source())
    steps_.insert(steps_.end(),
                  {&LinkSetup::describe_source, &LinkSetup::check_brokers,
                   &LinkSetup::read_their_links, &LinkSetup::plan_reversal, &LinkSetup::check_tails,
                   &LinkSetup::plan_topics, &LinkSetup::check_groups, &LinkSetup::check_acls});
  steps_.insert(steps_.end(), {&LinkSetup::move_producer_ids, &LinkSetup::store});
  std::ranges::reverse(steps_);
  next(draft());
}

void LinkSetup::next(const Status& status) {
  if (status.code() == ErrorCode::COORDINATOR_LOAD_IN_PROGRESS) return done_(status.error());
  // The tool would repeat any retriable error, but the others are about the source.
  if (!status) return done_(invalid_request(status.error().message));
  if (steps_.empty()) return done_(std::move(report_));
  const Step step = steps_.back();
  steps_.pop_back();
  (this->*step)();
}

Status LinkSetup::draft() {
  const LinkChanges& changes = command_.changes;
  const LinkAction action = command_.action;
  if (!before_ && action == LinkAction::alter) return no_such_link(command_.name);
  if (!before_ && store_.links().size() >= kLinksMax)
    return invalid_request(fmt::format("A cluster can have at most {} links.", kLinksMax));
  if (before_ && before_->state == LinkState::deleting)
    return invalid_request("The link is being deleted. Run `quokka link delete` again first.");
  if (!before_ && !changes.source_servers)
    return invalid_request("A new link needs --source-bootstrap-server.");
  link_ = before_ ? *before_ : Link{command_.name};
  if (action == LinkAction::create) link_.options = {};
  // plan_reversal() takes the patterns from the other cluster's link.
  if (action == LinkAction::reverse && !before_) link_.options.topics = {".*"};
  if (Status status = change_options(link_.options, changes); !status) return status;
  if (!before_) return {};
  if (action == LinkAction::create && link_.options != before_->options)
    return invalid_request("Link " + link_.name +
                           " exists already, with other options. Use `quokka link alter`, or "
                           "another --name.");
  if (link_.options.prefix != before_->options.prefix)
    return invalid_request("The prefix of a link cannot change. Create another link.");
  // Otherwise the stored password could be sent to a server of the caller's choice.
  if (link_.options.source_servers != before_->options.source_servers && !changes.security &&
      has_secrets(link_.security))
    return invalid_request("A new --source-bootstrap-server needs --source-config again.");
  report_.steps = describe_changes(before_->options, link_.options);
  if (changes.security) report_.steps.emplace_back("Replace the security configs of the source.");
  return {};
}

// Stored secrets are encrypted again, which moves them to a new password.encoder.secret.
void LinkSetup::seal_security() {
  const bool renews = !context_.config().password_encoder_old_secret.empty();
  if (!command_.changes.security && !renews) return next();
  auto seal = [&config = context_.config(), given = command_.changes.security,
               stored = link_.security]() -> Result<Properties> {
    const Result<Properties> plain = given ? *given : open_source_security(stored, config);
    return plain ? seal_source_security(*plain, config) : plain;
  };
  scope_.on_pool(context_.pool(), std::move(seal), [this](Result<Properties> sealed) {
    if (!sealed) return next(sealed.error());
    link_.security = *std::move(sealed);
    next();
  });
}

void LinkSetup::describe_source() {
  source_.emplace(context_, context_.loop(), link_)
      .describe({std::nullopt, true}, [this](Result<SourceCluster> cluster) {
        if (!cluster) return next(with_connection_advice(cluster.error()));
        cluster_ = *std::move(cluster);
        link_.source_cluster_id = cluster_.id;
        if (cluster_.id.empty()) return next(invalid_request("The source has no cluster id."));
        if (cluster_.id != own_cluster_id()) return next();
        next(invalid_request(
            "The source is this cluster itself: both have the cluster id " + cluster_.id +
            ". --bootstrap-server must name the destination, and --source-bootstrap-server another "
            "cluster."));
      });
}

void LinkSetup::ask_brokers(const LinkOrders& orders,
                            Function<Status(const std::vector<OrderResults>&)> judge) {
  const auto errors = std::make_shared<std::map<BrokerId, std::string>>();
  const auto all = std::make_shared<std::vector<OrderResults>>();
  auto finish = [this, errors, all, judge = std::move(judge)]() mutable {
    if (errors->empty()) return next(judge ? judge(*all) : Status());
    next(invalid_request(
        fmt::format("Broker {} {}", errors->begin()->first.value, errors->begin()->second)));
  };
  const auto gathering = Gathering::begin(context_.loop(), scope_.bind(std::move(finish)));
  const ClusterViewPtr view = context_.view().get();
  for (const BrokerView& broker : view->brokers()) {
    auto take = [errors, all, id = broker.id](const Result<OrderResults>& results) {
      if (!results)
        (*errors)[id] = results.error().message + ".";
      else if (!results->connection_error.empty())
        (*errors)[id] = "cannot use the link. " + results->connection_error;
      else
        all->push_back(*results);
    };
    send_orders(brokers_, broker.id, orders, gathering->expect<Result<OrderResults>>(take));
  }
  gathering->all_are_asked();
}

void LinkSetup::check_brokers() {
  if (!is_protocol_version_at_least(context_.config().inter_broker_protocol_version, "2.8-IV0"))
    return next(invalid_request("Links need inter.broker.protocol.version 2.8 or later."));
  const Link candidate{link_.name, link_.state, link_.options, link_.source_cluster_id,
                       link_.security};
  ask_brokers({.link = link_.name, .candidate = candidate}, nullptr);
}

void LinkSetup::read_their_links() {
  read_source_links(source_.value(), [this](Result<std::vector<LinkReport>> links) {
    their_links_ = std::move(links);
    const bool is_needed = command_.action == LinkAction::reverse || !link_.options.prefix.empty();
    next(their_links_ || !is_needed ? Status() : their_links_.error());
  });
}

Status LinkSetup::check_reversed(const std::string& topic, const Mirror& mirror) const {
  const Result<const SourceTopic*> found = find_source_topic(cluster_, mirror);
  if (!found) return found.error();
  if (std::ssize((*found)->leaders) < mirror.partition_count)
    return invalid_request(
        fmt::format("Topic {} has {} partitions here, but only {} in the other cluster. Add "
                    "partitions there first.",
                    topic, mirror.partition_count, (*found)->leaders.size()));
  for (const auto& [other, link] : store_.links()) {
    const auto theirs = link->mirrors.find(topic);
    if (other != link_.name && theirs != link->mirrors.end() &&
        theirs->second.state != MirrorState::promoted)
      return invalid_request("Topic " + topic + " is a mirror of link " + other + ".");
  }
  return {};
}

void LinkSetup::plan_reversal() {
  if (command_.action != LinkAction::reverse) return next();
  const auto forward = std::ranges::find(*their_links_, link_.name, &LinkReport::name);
  if (forward == their_links_->end() || forward->source_cluster_id != own_cluster_id())
    return next(invalid_request(fmt::format(
        "The cluster at {} has no link {} from this cluster. For `reverse`, --bootstrap-server "
        "names the former source, and --source-bootstrap-server the cluster that was promoted. If "
        "that link was deleted, save and delete the topics here, and create a new link.",
        link_.options.source_servers, link_.name)));
  if (!before_) {
    link_.options = forward->options;
    std::swap(link_.options.prefix, link_.options.source_prefix);
    if (const Status status = change_options(link_.options, command_.changes); !status)
      return next(status);
  }
  auto topics = reverse_mirrors(link_, *forward, command_.selected_topics, *context_.view().get());
  if (!topics) return next(topics.error());
  NewMirrors reversed;
  for (const std::string& topic : *topics) {
    Mirror& mirror = link_.mirrors.at(topic);
    if (const Status usable = check_reversed(topic, mirror); !usable) return next(usable);
    reversed.mirrors[topic] = mirror;
    if (mirror.state == MirrorState::reversing) forks_[topic] = forks_of(mirror);
    if (!mirror.id.is_zero()) continue;
    mirror.id = draw_id(context_.ports().random);
    mirror.since_ms = context_.loop().wall_now().ms;
  }
  report_.selected_topics = *std::move(topics);
  report_.steps = {
      fmt::format("Make these topics read-only mirrors of cluster {} at {}: {}.", cluster_.id,
                  link_.options.source_servers,
                  report_.selected_topics.empty() ? "none" : list_text(report_.selected_topics)),
      "Copy what the other cluster has got since its promotion.",
      "Move the records that only this cluster has into directories with the suffix -stray."};
  std::vector<std::string> own = topics_left_out(*forward, *context_.view().get());
  std::erase_if(own, [this](const std::string& topic) {
    const auto mirror = link_.mirrors.find(topic);
    return mirror != link_.mirrors.end() && mirror->second.state != MirrorState::promoted;
  });
  if (!own.empty())
    report_.warnings.push_back(
        "The other cluster never got these topics, so they stay writable here, and have no copy: " +
        list_text(own) + ".");
  next(check_topic_acls(reversed, cluster_));
}

void LinkSetup::check_tails() {
  if (forks_.empty()) return next();
  auto judge = [this](const std::vector<OrderResults>& all) -> Status {
    TailSurvey merged;
    for (const OrderResults& each : all) {
      std::ranges::copy(each.survey.tails, std::back_inserter(merged.tails));
      std::ranges::copy(each.survey.groups, std::back_inserter(merged.groups));
      merged.lacks_groups = merged.lacks_groups || each.survey.lacks_groups;
    }
    const Result<std::vector<std::string>> steps = plan_tails(std::move(merged));
    if (!steps) return steps.error();
    std::ranges::copy(*steps, std::back_inserter(report_.steps));
    return {};
  };
  ask_brokers({.link = link_.name, .forks = forks_}, std::move(judge));
}

void LinkSetup::plan_topics() {
  const Result<NewMirrors> found = find_new_mirrors(
      link_, cluster_,
      their_links_ ? echoes_of(*their_links_, own_cluster_id()) : std::set<std::string>(),
      *context_.view().get(), store_.links());
  if (!found) return next(found.error());
  if (!found->clashes.empty() && command_.changes.topics)
    return next(invalid_request(
        fmt::format("{} Topics with a clash: {}. Leave them out with --exclude-topic{}.",
                    found->clashes.front(), found->clashes.size(),
                    before_ ? "" : ", or give the mirrors a --prefix")));
  if (!found->clashes.empty()) report_.warnings.push_back(found->clashes.front());
  if (command_.action == LinkAction::create && !before_)
    report_.steps.push_back(fmt::format("Create link {} from cluster {} at {}.", link_.name,
                                        cluster_.id, link_.options.source_servers));
  Link grown = link_;
  for (const auto& [topic, mirror] : found->mirrors) {
    report_.steps.push_back(
        fmt::format("Create the mirror {} of topic {} (partitions: {}, replication factor: {}).",
                    topic, mirror.source_topic, mirror.partition_count,
                    mirror_replication_factor(cluster_.topics.at(mirror.source_topic), context_)));
    Mirror& added = grown.mirrors[topic] = mirror;
    added.id = draw_id(context_.ports().random);
    added.topic_id = draw_id(context_.ports().random);
  }
  if (grown.mirrors.empty())
    report_.warnings.emplace_back(
        "No topic of the source matches yet. --topic is a regular expression for whole names, not "
        "a list, and can be repeated. The link's user sees only the topics that it may describe.");
  if (const Result<std::string> fits = encode_link(grown, true); !fits) return next(fits.error());
  next(check_topic_acls(*found, cluster_));
}

void LinkSetup::check_groups() {
  if (!link_.options.copies_offsets) return next();
  read_source_groups(source_.value(), cluster_, link_.options, {}, [this](SourceGroups found) {
    const ErrorCode code = found.status.code();
    if (code == ErrorCode::GROUP_AUTHORIZATION_FAILED ||
        code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
      return next(invalid_request(found.status.error().message +
                                  " Choose the groups with --group, or use --copy-offsets false."));
    if (!allows(cluster_.operations, Operation::describe))
      report_.warnings.emplace_back(
          "The link's user lacks Describe on the source cluster, so the source silently hides the "
          "groups that it may not describe.");
    report_.steps.push_back(
        fmt::format("Copy the offsets of consumer groups on the mirrored topics (groups now: {}).",
                    found.groups.size()));
    next();
  });
}

void LinkSetup::check_acls() {
  if (!link_.options.copies_acls) return next();
  if (!context_.services().get<const Authorizer>().enabled())
    return next(invalid_request("--copy-acls needs authorizer.class.name in this cluster."));
  read_source_acls(source_.value(), [this](const Result<std::vector<LinkedAcl>>& acls) {
    report_.steps.emplace_back(
        "Copy the ACLs of the topics, the groups and all transactional ids.");
    next(acls ? Status() : acls.error());
  });
}

Status LinkSetup::edit(std::optional<Link>& stored) const {
  if (!stored && before_) return no_such_link(link_.name);
  if (!stored) stored = Link{link_.name, LinkState::active, link_.options, link_.source_cluster_id};
  // The options may already be the new ones if a write lost its connection.
  const bool is_unchanged =
      stored->options == link_.options || (before_ && stored->options == before_->options);
  if (!is_unchanged || stored->source_cluster_id != link_.source_cluster_id ||
      stored->state == LinkState::deleting)
    return invalid_request("The link was changed during the check. Run the command again.");
  stored->options = link_.options;
  stored->security = link_.security;
  if (command_.action == LinkAction::reverse || command_.changes.topics) {
    if (stored->state == LinkState::ended) stored->state = LinkState::active;
  }
  for (const std::string& topic : report_.selected_topics) {
    const Mirror& reversed = link_.mirrors.at(topic);
    Mirror& ours = stored->mirrors.try_emplace(topic, reversed).first->second;
    if (ours.state == MirrorState::promoted && ours.reversed_id != reversed.reversed_id)
      ours = reversed;
  }
  return {};
}

// A producer that moves here without a restart keeps the id that the source gave it. The batches
// of a new producer with the same id could pass for its duplicates.
void LinkSetup::move_producer_ids() {
  if (!command_.is_executed || before_) return next();
  const uint64_t drawn = (uint64_t{1} << 40) + (context_.ports().random.next() >> 16);
  skip_producer_ids(context_.services().get<ZookeeperSession>(), static_cast<int64_t>(drawn),
                    scope_.bind([this](const Status& status) { next(status); }));
}

void LinkSetup::store() {
  if (!command_.is_executed) return next();
  store_.edit(
      link_.name,
      [this, ticket = scope_.ticket()](std::optional<Link>& stored) -> Status {
        if (ticket.is_valid()) return edit(stored);
        return Error{ErrorCode::NOT_CONTROLLER, "The controller has changed."};
      },
      scope_.bind([this](const Status& status) {
        if (!status) return done_(status.error());
        report_.waits_for = "The brokers are reading the link.";
        next();
      }));
}

}  // namespace quokka::links
