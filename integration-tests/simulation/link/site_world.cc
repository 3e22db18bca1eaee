#include "integration-tests/simulation/link/site_world.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdio>

#include "broker/replica/mirrored_topics.h"
#include "coord/link/link_json.h"
#include "integration-tests/simulation/link/claim_checker.h"
#include "integration-tests/simulation/link/link_clients.h"
#include "integration-tests/simulation/link/site_client.h"
#include "integration-tests/simulation/link/site_operator.h"
#include "protocol/base/invariants.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka::simulation {
namespace {

constexpr int kSiteCommands = 7;
constexpr size_t kSiteTopicsMax = 150;
constexpr Duration kLookInterval = Duration::millis(200), kRestTimeMax = Duration::seconds(40);
constexpr Duration kSyncRound = Duration::millis(2500);

class SiteWorld {
 public:
  SiteWorld(uint64_t seed, bool traces);
  LinkRunReport run();

 private:
  enum class Mishap { throttling, quota, purge, topic_change, restore, kill, expiry, cut };
  // Runs `quokka link status` on one site again and again.
  struct Monitor {
    std::unique_ptr<LinkTool> tool;  // nullptr after a restore
    bool is_waiting = false;
    MonoTime next_at{}, reported_at{};
    std::vector<links::LinkReport> links;
  };

  void trace(const std::string& what) const;
  void note(const Site& site, const std::string& event, const std::string& detail = "");
  size_t any_site() { return draw_.next() % sites_.size(); }
  void look();
  void tick();
  void check_status(size_t index);
  bool run_until(Duration limit, const std::function<bool()>& condition);
  void run_for(Duration span);

  void begin();
  void disturb(size_t index, bool may_lose_data);
  void change_topic(size_t index);
  void restore(size_t index);
  void cut(Site& one, Site& other, Duration span);
  void command(const SiteCommand& given);
  void check_writes(const SiteCommand& given, const std::string& topic);
  std::string why_not_at_rest(MonoTime since);
  void check_end();

  const InvariantChecks invariants_;
  const std::unique_ptr<LogCapture> log_;  // while tracing
  Agenda agenda_;
  Draw& draw_ = agenda_.draw;
  Network network_{agenda_};
  History history_{agenda_};
  LinkCounts counts_;
  const SitePorts ports_{agenda_, network_, history_, counts_.of_sites,
                         [this](const std::string& what) { trace(what); }};
  std::deque<Site> sites_;
  std::deque<SiteClient> clients_;
  std::vector<Monitor> monitors_;
  ClaimChecker checker_{ports_, sites_};
  std::vector<Mishap> mishaps_;
  MonoTime starts_at_{};  // of the brokers that are down
  bool has_restored_ = false;
  int next_client_ = 100;
};

SiteWorld::SiteWorld(uint64_t seed, bool traces)
    : log_(traces ? std::make_unique<LogCapture>(LogLevel::info) : nullptr), agenda_(seed) {
  agenda_.has_long_delays = false;
  monitors_.resize(draw_.one_in(2) ? 3 : 2);
  for (int index = 0; index < std::ssize(monitors_); ++index)
    clients_.emplace_back(ports_, sites_.emplace_back(ports_, index, draw_.one_in(10) ? 2 : 1));
  // Each run has its own mix, because a rare mishap is frequent in a run that has few others.
  while (mishaps_.size() < 4)
    mishaps_.push_back(static_cast<Mishap>(draw_.between(0, static_cast<int>(Mishap::cut))));
  // The imitation of Kafka drops responses that the fetch session counts as sent. A quota could
  // then hide a new high watermark, which no real broker does.
  if (std::ranges::contains(mishaps_, Mishap::throttling))
    std::ranges::replace(mishaps_, Mishap::quota, Mishap::purge);
}

void SiteWorld::trace(const std::string& what) const {
  if (log_) std::printf("%12.6f  %s\n", static_cast<double>(agenda_.now().us) / 1e6, what.c_str());
}

void SiteWorld::note(const Site& site, const std::string& event, const std::string& detail) {
  ++ports_.tally[event];
  trace(fmt::format("EVENT in {}: {} {}", site.name(), event, detail));
}

void SiteWorld::look() {
  for (Site& site : sites_) site.look();
}

void SiteWorld::tick() {
  agenda_.after(kLookInterval, [this] { tick(); });
  look();
  for (size_t index = 0; index < sites_.size(); ++index) {
    Site& site = sites_[index];
    Monitor& monitor = monitors_[index];
    if (agenda_.now() >= starts_at_) site.start_brokers();
    if (monitor.is_waiting || agenda_.now() < monitor.next_at || site.state().feeds.empty())
      continue;
    if (!monitor.tool)
      monitor.tool = std::make_unique<LinkTool>(agenda_, network_, site.shape(), next_client_++);
    monitor.tool->show_status();
    monitor.is_waiting = true;
  }
}

void SiteWorld::check_status(size_t index) {
  Monitor& monitor = monitors_[index];
  if (!monitor.is_waiting) return;
  const auto& result = monitor.tool->result();
  if (!result) return;
  monitor.is_waiting = false;
  monitor.next_at = agenda_.now() + draw_.span({}, Duration::seconds(2));
  if (!result->ok()) return;
  look();
  monitor.links = (*result)->links;
  monitor.reported_at = monitor.tool->asked_at();
  for (const links::LinkReport& link : monitor.links)
    checker_.check_report(sites_[index], link, monitor.reported_at);
}

bool SiteWorld::run_until(Duration limit, const std::function<bool()>& condition) {
  const MonoTime end = agenda_.now() + limit;
  while (!history_.violation() && agenda_.now() < end) {
    if (condition()) return true;
    agenda_.run_next();
    if (log_)
      for (const std::string& line : log_->drain())
        trace(fmt::format("    b{} {}", agenda_.touched, line));
    for (size_t index = 0; index < monitors_.size(); ++index) check_status(index);
  }
  return false;
}

void SiteWorld::run_for(Duration span) {
  run_until(span, [] { return false; });
}

void SiteWorld::begin() {
  tick();
  if (!run_until(kRestTimeMax,
                 [this] { return std::ranges::all_of(sites_, &Site::start_brokers); }))
    return history_.violated("liveness: the brokers do not start");
  for (const char* topic : {"events", "table"}) clients_[0].create_topic(topic);
  clients_[0].set_active(true);
  run_for(Duration::millis(1500));
  for (Site& site : sites_) site.back_up();
  if (draw_.one_in(3)) clients_[0].purge({"events", PartitionIndex(0)}, Offset(1));
  // The sites begin as a chain or a star, and some as a ring in which no names clash.
  const bool is_ring = draw_.one_in(8);
  for (size_t index = 1; index < sites_.size() + (is_ring ? 1 : 0); ++index) {
    const size_t source = is_ring || !draw_.one_in(3) ? index - 1 : 0;
    SiteCommand given =
        draw_options(draw_, sites_, links::LinkAction::create, index % sites_.size(), source);
    if (is_ring) given.command.changes.prefix = sites_[source].name() + "-";
    command(given);
  }
}

void SiteWorld::disturb(size_t index, bool may_lose_data) {
  if (history_.violation()) return;
  look();
  Site& site = sites_[index];
  BrokerMachine& broker = draw_.one_of(site.brokers());
  const Duration span = draw_.span({}, Duration::seconds(6));
  const Mishap mishap = draw_.one_of(mishaps_);
  if (mishap == Mishap::throttling) {
    note(site, "periods of empty responses", std::to_string(span.to_millis()));
    broker.throttle_links(span);
  } else if (mishap == Mishap::quota) {
    note(site, "quotas");
    clients_[index].set_quota(draw_.between(50, 200));
  } else if (mishap == Mishap::kill) {
    note(site, "kills");
    broker.kill();
    starts_at_ = agenda_.now() + draw_.span({}, Duration::seconds(2));
  } else if (mishap == Mishap::expiry) {
    note(site, "expired sessions");
    broker.expire_session();
  } else if (mishap == Mishap::cut) {
    cut(site, sites_[(index + 1) % sites_.size()], span);
  } else if (mishap == Mishap::topic_change && may_lose_data) {
    change_topic(index);
  } else if (mishap == Mishap::restore && may_lose_data) {
    restore(index);
  } else if (mishap == Mishap::purge && may_lose_data) {
    for (const auto& [partition, log] : site.state().logs) {
      if (!partition.topic.ends_with("events")) continue;
      note(site, "purges", partition.str());
      clients_[index].purge(partition,
                            draw_.one_in(2) ? log.end : Offset(draw_.between(0, log.end.value)));
    }
  }
}

void SiteWorld::change_topic(size_t index) {
  const std::vector<std::string> topics = sites_[index].topics();
  const std::array<std::string, 3> names{"events", "table", "more-events"};
  const std::string topic =
      topics.empty() || draw_.one_in(2) ? draw_.one_of(names) : draw_.one_of(topics);
  if (std::ranges::contains(topics, topic)) {
    const bool grows = draw_.one_in(2);
    note(sites_[index], grows ? "added partitions" : "deleted topics", topic);
    if (grows) return clients_[index].add_partition(topic);
    clients_[index].delete_topic(topic);
    run_for(Duration::millis(300));
    if (draw_.one_in(2)) return;
  }
  note(sites_[index], "created topics", topic);
  clients_[index].create_topic(topic);
}

void SiteWorld::restore(size_t index) {
  Site& site = sites_[index];
  const bool has_disks = !draw_.one_in(3), has_zookeeper = !has_disks || draw_.one_in(2);
  note(site, !has_disks      ? "restores of ZooKeeper"
             : has_zookeeper ? "restores of a whole site"
                             : "restores of disks");
  site.restore(has_zookeeper, has_disks);
  monitors_[index] = {};
  has_restored_ = true;
  if (draw_.one_in(2)) return;
  // The logs can grow past their former ends before a link sees them.
  for (Site& other : sites_)
    if (&other != &site) cut(site, other, Duration::seconds(5));
}

void SiteWorld::cut(Site& one, Site& other, Duration span) {
  note(one, "network cuts", fmt::format("to {} for {} ms", other.name(), span.to_millis()));
  for (const BrokerMachine& here : one.brokers()) {
    for (const BrokerMachine& there : other.brokers()) {
      network_.cut(here.host(), there.host());
      agenda_.after(span, [this, &here, &there] { network_.mend(here.host(), there.host()); });
    }
  }
}

void SiteWorld::command(const SiteCommand& given) {
  using enum links::LinkAction;
  Site& site = sites_[given.site];
  const links::LinkAction action = given.command.action;
  if (action == reverse || action == revert || given.command.accepts_differences)
    site.allow_rewinds();
  const bool promotes = action == promote;
  if (promotes && !draw_.one_in(5))
    for (SiteClient& client : clients_) client.set_active(false);
  look();
  ClaimChecker::Completion completion{given.command, {}, agenda_.now(), {}, site.state().feeds};
  note(site, "commands", json_of(given.command));
  LinkTool tool(agenda_, network_, site.shape(), next_client_++);
  tool.run(given.command);
  const auto& result = tool.result();
  const auto has_ended = [&] { return result.has_value(); };
  if (!run_until(draw_.span({}, Duration::millis(promotes ? 4000 : 300)), has_ended)) {
    // No command can vouch for a site that loses its data before the response arrives.
    if (const size_t index = any_site(); draw_.one_in(4)) disturb(index, index != given.site);
    if (!draw_.one_in(10)) run_until(Duration::seconds(promotes ? 5 : 3), has_ended);
  }
  if (!result) return note(site, "commands that were interrupted", tool.waits_for());
  if (!result->ok()) return note(site, "commands that failed", result->error().message);
  note(site, "commands that succeeded");
  look();
  completion.report = **result;
  completion.last_asked_at = tool.asked_at();
  checker_.check_command(site, completion);
  for (const std::string& topic : completion.report.selected_topics) check_writes(given, topic);
}

void SiteWorld::check_writes(const SiteCommand& given, const std::string& topic) {
  using enum links::LinkAction;
  const Site& site = sites_[given.site];
  const TopicPartition partition{topic, PartitionIndex(0)};
  const links::LinkAction action = given.command.action;
  if (!site.state().logs.contains(partition) || action == pause) return;
  const bool is_mirror = site.state().feeds.contains(topic);
  const bool is_fenced = std::ranges::any_of(
      site.state().links, [&](const auto& each) { return each.second.fenced.contains(topic); });
  const bool must_accept = action == promote || action == failover ||
                           ((action == remove || action == unfence) && !is_mirror && !is_fenced);
  if (!must_accept && !is_mirror && action != fence) return;
  const auto error = std::make_shared<std::optional<ErrorCode>>();
  clients_[given.site].write(partition, [error](ErrorCode code) { *error = code; });
  run_until(Duration::seconds(2), [&] { return error->has_value(); });
  if (*error != ErrorCode::NONE && *error != kTopicIsMirror) return;
  ++ports_.tally[must_accept ? "checked: writable topics" : "checked: read-only topics"];
  if (must_accept != (*error == ErrorCode::NONE))
    history_.violated(fmt::format("Writes: after `{}` in {}, topic {} {} a write", name(action),
                                  site.name(), topic, must_accept ? "rejects" : "accepts"));
}

std::string SiteWorld::why_not_at_rest(MonoTime since) {
  using enum links::Risk;
  look();
  for (size_t index = 0; index < sites_.size(); ++index) {
    const Site& site = sites_[index];
    if (agenda_.now() - site.state().relinked_at < kSyncRound)
      return "the mirrors of " + site.name() + " keep changing";
    if (site.state().feeds.empty()) continue;
    // A restore can leave brokers and partitions offline until an operator acts.
    if (monitors_[index].reported_at < std::max(since, site.state().relinked_at)) {
      if (has_restored_) continue;
      return site.name() + " reports no status";
    }
    for (const links::LinkReport& link : monitors_[index].links) {
      for (const links::MirrorReport& mirror : link.mirrors) {
        const links::Risk risk = mirror.protection.risk;
        if ((risk == unknown || risk == lag || risk == stalled) && !has_restored_ &&
            link.state == links::LinkState::active)
          return "in " + site.name() + ": " + mirror.protection.reason;
        if (risk != none || !link.is_protected) continue;
        std::string missing = checker_.missing_commit(site, link.name, mirror.topic, agenda_.now());
        if (!missing.empty()) return missing;
      }
    }
  }
  return "";
}

void SiteWorld::check_end() {
  network_.mend_all();
  const MonoTime began = starts_at_ = agenda_.now();
  for (Site& site : sites_)
    for (BrokerMachine& broker : site.brokers()) broker.throttle_links({});
  for (SiteClient& client : clients_) {
    client.set_active(false);
    client.set_quota(0);
  }
  for (run_for(kSyncRound); !history_.violation(); run_for(Duration::millis(500))) {
    const std::string why = why_not_at_rest(began);
    if (why.empty()) return;
    const auto is_flooded = [](const Site& site) { return site.topics().size() > kSiteTopicsMax; };
    if (agenda_.now() - began > kRestTimeMax || std::ranges::any_of(sites_, is_flooded))
      history_.violated("Rest: " + why);
  }
}

LinkRunReport SiteWorld::run() {
  const MonoTime began = agenda_.now();
  begin();
  for (int step = 0; step < kSiteCommands && !history_.violation(); ++step) {
    for (SiteClient& client : clients_) client.set_active(!draw_.one_in(4));
    if (!draw_.one_in(3)) disturb(any_site(), true);
    run_for(draw_.span({}, Duration::seconds(2)));
    if (Site& site = sites_[any_site()]; std::ranges::count(mishaps_, Mishap::restore) > 0) {
      note(site, "backups");
      site.back_up();
    }
    command(draw_command(draw_, sites_));
  }
  check_end();
  return {history_.violation(), agenda_.events(), agenda_.fingerprint(), agenda_.now() - began,
          counts_};
}

}  // namespace

LinkRunReport run_site_seed(uint64_t seed, bool traces) { return SiteWorld(seed, traces).run(); }

}  // namespace quokka::simulation
