#include "broker/security/rule_store.h"

#include <algorithm>
#include <utility>

#include "broker/security/access_names.h"
#include "broker/security/audited_changes.h"
#include "coord/session/compare_and_set.h"
#include "coord/session/ensure_path.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

znodes::PatternType pattern_of(PatternKind kind) {
  return kind == PatternKind::prefixed ? znodes::PatternType::prefixed
                                       : znodes::PatternType::literal;
}

// Parses the ACLs in a znode. One unknown entry fails the whole znode, because skipping a deny ACL
// would allow too much.
Result<std::vector<AccessRule>> rules_in(const std::string& path, const ZnodeData& data) {
  const Result<std::vector<znodes::AclEntry>> entries = znodes::parse_acls(path, data.value_or(""));
  if (!entries) return entries.error();
  std::vector<AccessRule> rules;
  for (const znodes::AclEntry& entry : *entries) {
    Result<AccessRule> rule = rule_of(entry);
    if (!rule) return Error{rule.code(), "znode " + path + ": " + rule.error().message};
    rules.push_back(*std::move(rule));
  }
  return rules;
}

// Stands in for ACLs that cannot be parsed. It denies all access to the resource until the znode is
// fixed.
std::vector<AccessRule> nothing_allowed() {
  return {{std::string(kEverybody), std::string(kWildcard), Operation::all, Permission::deny}};
}

// A change of the Authorizer copies all ACLs, and many notifications bring nothing new: a broker
// also receives those of its own writes.
bool changes_anything(const AccessRules& current, const std::vector<Authorizer::Change>& changes) {
  return std::ranges::any_of(changes, [&](const Authorizer::Change& change) {
    std::vector<AccessRule> before = current.of(change.first), after = change.second;
    std::sort(before.begin(), before.end());
    std::sort(after.begin(), after.end());
    return before != after;
  });
}

// Describes how `changes` will alter `current`. Of several changes of a resource, the last counts.
std::vector<std::string> describe_pending_acls(const AccessRules& current,
                                               const std::vector<Authorizer::Change>& changes,
                                               bool replaces_all) {
  std::map<ResourcePattern, std::vector<AccessRule>> wanted;
  if (replaces_all)
    current.for_each([&](const ResourcePattern& resource, const AccessRule&) { wanted[resource]; });
  for (const auto& [resource, rules] : changes) wanted[resource] = rules;
  std::vector<std::string> descriptions;
  for (const auto& [resource, rules] : wanted)
    for (std::string& each : describe_acl_changes(resource, current.of(resource), rules))
      descriptions.push_back(std::move(each));
  return descriptions;
}

Notification acl_notification(const ResourcePattern& resource) {
  znodes::AclChange change;
  change.pattern = pattern_of(resource.kind);
  change.name = resource.name;
  change.type = in_capitals(name(resource.type));
  const std::string parent(resource.kind == PatternKind::prefixed ? znodes::kExtendedAclChanges
                                                                  : znodes::kAclChanges);
  return {parent + "/acl_changes_", encode(change)};
}

std::vector<ZkOp> acl_write(const StoredZnode& stored, const std::vector<AccessRule>& rules) {
  if (rules.empty()) return stored.exists ? std::vector{stored.remove()} : std::vector<ZkOp>();
  std::vector<znodes::AclEntry> entries;
  for (const AccessRule& rule : rules) entries.push_back(entry_of(rule));
  return {stored.put(znodes::encode_acls(entries))};
}

}  // namespace

struct RuleStore::Loading {
  size_t parts_left = 0;
  std::vector<Authorizer::Change> rules;
  Status outcome;
  bool is_cut_off = false;  // the session expired, and the next one reloads
};

struct RuleStore::Editing {
  ResourcePattern resource;
  std::vector<QueuedEdit> edits;
  std::vector<AccessRule> rules{};  // the result of the edits in the last attempt

  Result<ZnodeWrite> attempt(const StoredZnode& stored) {
    Result<std::vector<AccessRule>> before =
        stored.exists ? rules_in(stored.path, stored.data) : std::vector<AccessRule>();
    if (!before) return before.error();
    rules = *before;
    for (QueuedEdit& each : edits) rules = each.edit(std::move(rules));
    std::sort(before->begin(), before->end());
    std::sort(rules.begin(), rules.end());
    rules.erase(std::unique(rules.begin(), rules.end()), rules.end());
    // The znode may have been written without a notification, so the brokers are notified even if
    // nothing changes.
    const bool is_unchanged = stored.exists && rules == *before;
    return ZnodeWrite{.ops = is_unchanged ? std::vector{stored.check()} : acl_write(stored, rules),
                      .notification = acl_notification(resource)};
  }
};

RuleStore::RuleStore(ZookeeperSession& session, PacedSession& paced, Loop& loop, Pool& pool,
                     Authorizer& authorizer)
    : session_(session),
      paced_(paced),
      pool_(pool),
      authorizer_(authorizer),
      literal_changes_(session, loop, std::string(znodes::kAclChanges), "acl_changes_"),
      prefixed_changes_(session, loop, std::string(znodes::kExtendedAclChanges), "acl_changes_"),
      scope_(loop),
      session_scope_(loop) {
  session_.add_listener(*this);
}

RuleStore::~RuleStore() { session_.remove_listener(*this); }

void RuleStore::start(Function<void(Status)> done) {
  started_ = true;
  literal_changes_.start(
      [this](std::vector<ChangeNotifications::Change> changes, Task then) {
        on_changes(PatternKind::literal, changes, std::move(then));
      },
      [this] { load(); });
  prefixed_changes_.start(
      [this](std::vector<ChangeNotifications::Change> changes, Task then) {
        on_changes(PatternKind::prefixed, changes, std::move(then));
      },
      [this] { load(); });
  on_started_ = std::move(done);
  load();
}

void RuleStore::on_session(SessionEvent event) {
  if (event == SessionEvent::expired) session_scope_.restart();
  // Notifications are deleted after 15 minutes, and the broker may have had no session for longer.
  // So a new session reloads all ACLs.
  if (event == SessionEvent::established && started_) load();
}

void RuleStore::load() {
  auto loading = std::make_shared<Loading>();
  loading_ = loading;
  loading->parts_left = 2 * std::size(znodes::kAclResourceTypes);
  for (const PatternKind kind : {PatternKind::literal, PatternKind::prefixed})
    for (const std::string_view type : znodes::kAclResourceTypes) load_type(loading, kind, type);
}

void RuleStore::load_type(const std::shared_ptr<Loading>& loading, PatternKind kind,
                          std::string_view type) {
  const std::string path = znodes::acl_type_path(pattern_of(kind), type);
  session_.get_children(
      path, Watch::no,
      session_scope_.bind([this, loading, kind, type, path](ZkOutcome outcome,
                                                            const std::vector<std::string>& names,
                                                            const ZnodeStat&) {
        if (outcome == ZkOutcome::no_node)
          return ensure_path(session_, path,
                             session_scope_.bind([this, loading](const Status& status) {
                               if (!status) loading->outcome = status;
                               finish_part(loading);
                             }));
        if (outcome == ZkOutcome::session_expired) loading->is_cut_off = true;
        if (outcome != ZkOutcome::ok) loading->outcome = zookeeper_error("list", path, outcome);
        for (const std::string& each : names) {
          ++loading->parts_left;
          const ResourcePattern resource{*parse_resource_type(type), kind, each};
          read(resource, [this, loading](std::optional<Authorizer::Change> rules) {
            if (rules)
              loading->rules.push_back(*std::move(rules));
            else
              loading->is_cut_off = true;
            finish_part(loading);
          });
        }
        finish_part(loading);
      }));
}

void RuleStore::finish_part(const std::shared_ptr<Loading>& loading) {
  if (--loading->parts_left > 0 || loading->is_cut_off) return;
  if (loading_.lock() != loading)
    return;  // a later load has replaced this one, and receives the changes since then
  if (!loading->outcome) return on_loaded(loading->outcome);
  apply(std::move(loading->rules), true, [this] { on_loaded({}); });
}

void RuleStore::on_loaded(const Status& status) {
  if (on_started_) return std::exchange(on_started_, nullptr)(status);
  if (status) return;
  log_error("Failed to read the ACLs again: {}. Retrying", status.error().message);
  literal_changes_.reload_later();
}

void RuleStore::read(const ResourcePattern& resource,
                     Function<void(std::optional<Authorizer::Change>)> done) {
  const std::string path = znode_of(resource);
  session_.get(
      path, Watch::no,
      session_scope_.bind([this, resource, path, done = std::move(done)](
                              ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) mutable {
        if (outcome == ZkOutcome::session_expired) return done(std::nullopt);
        if (outcome == ZkOutcome::no_node) return done(Authorizer::Change(resource, {}));
        if (outcome != ZkOutcome::ok) literal_changes_.reload_later();
        Result<std::vector<AccessRule>> rules = outcome == ZkOutcome::ok
                                                    ? rules_in(path, data)
                                                    : zookeeper_error("read", path, outcome);
        if (!rules)
          log_error("Everything is denied on {} {}: {}", name(resource.type), resource.name,
                    rules.error().message);
        done(Authorizer::Change(resource, rules ? *std::move(rules) : nothing_allowed()));
      }));
}

void RuleStore::on_changes(PatternKind kind,
                           const std::vector<ChangeNotifications::Change>& changes, Task done) {
  auto left = std::make_shared<std::pair<size_t, Task>>(1, std::move(done));
  const auto finish_one = [left] {
    if (--left->first == 0) left->second();
  };
  for (const ChangeNotifications::Change& each : changes) {
    const Result<znodes::AclChange> change =
        znodes::parse_acl_change(pattern_of(kind), each.path, each.data);
    const std::optional<ResourceType> type =
        change ? parse_resource_type(change->type) : std::nullopt;
    if (!type) {
      log_warn(
          "Ignoring change notification {}: {}", each.path,
          change ? "the resource type " + change->type + " is not known" : change.error().message);
      continue;
    }
    const ResourcePattern resource{*type,
                                   change->pattern == znodes::PatternType::prefixed
                                       ? PatternKind::prefixed
                                       : PatternKind::literal,
                                   change->name};
    if (znode_of(resource).empty()) continue;
    ++left->first;
    read(resource, [this, finish_one](std::optional<Authorizer::Change> rules) {
      if (!rules) return finish_one();
      apply({*std::move(rules)}, false, finish_one);
    });
  }
  finish_one();
}

void RuleStore::change(ResourcePattern resource, Edit edit, Function<void(Status)> done) {
  if (znode_of(resource).empty())
    return done(invalid_request("The resource name '" + resource.name +
                                "' cannot be kept in ZooKeeper: it has a slash"));
  const auto [queue, is_idle] = queued_.try_emplace(resource);
  queue->second.push_back({std::move(edit), std::move(done)});
  if (is_idle) write_queued(resource);
}

void RuleStore::change_for(const Requester& requester, const ResourcePattern& resource, Edit edit,
                           Function<void(Status)> done) {
  const auto changes = std::make_shared<std::vector<std::string>>();
  auto recording_edit = [resource, changes,
                         edit = std::move(edit)](const std::vector<AccessRule>& now) mutable {
    std::vector<AccessRule> wanted = edit(now);
    // If the response to the write is lost, the edit runs again and finds nothing to change. The
    // description of the earlier attempt then stays.
    if (auto described = describe_acl_changes(resource, now, wanted); !described.empty())
      *changes = std::move(described);
    return wanted;
  };
  change(resource, std::move(recording_edit),
         [requester, changes, done = std::move(done)](Status status) mutable {
           if (status)
             for (const std::string& each : *changes) audit_request(each, requester);
           done(std::move(status));
         });
}

void RuleStore::write_queued(const ResourcePattern& resource) {
  const auto queue = queued_.find(resource);
  if (queue->second.empty()) {
    queued_.erase(queue);
    return;
  }
  const auto editing =
      std::make_shared<Editing>(Editing{resource, std::exchange(queue->second, {})});
  const auto finish = [editing](const Status& status) {
    for (QueuedEdit& each : editing->edits) each.done(status);
  };
  compare_and_set(
      paced_, znode_of(resource),
      [editing](const StoredZnode& stored) { return editing->attempt(stored); },
      scope_.bind([this, editing, finish](const Status& status) {
        if (status)
          apply({{editing->resource, std::move(editing->rules)}}, false, [finish] { finish({}); });
        write_queued(editing->resource);
        if (!status) finish(status);
      }));
}

void RuleStore::apply(std::vector<Authorizer::Change> changes, bool replaces_all, Task done) {
  if (replaces_all) {
    pending_.changes = std::move(changes);
    pending_.replaces_all = true;
  } else {
    // A load in progress may have read the resource before the change.
    if (const auto loading = loading_.lock())
      loading->rules.insert(loading->rules.end(), changes.begin(), changes.end());
    pending_.changes.insert(pending_.changes.end(), std::make_move_iterator(changes.begin()),
                            std::make_move_iterator(changes.end()));
  }
  pending_.done.push_back(std::move(done));
  apply_pending();
}

void RuleStore::apply_pending() {
  if (applying_ || pending_.done.empty()) return;
  applying_ = true;
  auto batch = std::make_shared<Pending>(std::exchange(pending_, {}));
  const bool is_starting = static_cast<bool>(on_started_);
  const auto update = [&authorizer = authorizer_, batch, is_starting] {
    std::vector<std::string> descriptions;
    if (!is_starting)
      descriptions =
          describe_pending_acls(*authorizer.rules(), batch->changes, batch->replaces_all);
    if (batch->replaces_all)
      authorizer.replace_all(batch->changes);
    else if (changes_anything(*authorizer.rules(), batch->changes))
      authorizer.change(batch->changes);
    for (const std::string& each : descriptions) audit_observation(each);
    return batch;
  };
  scope_.on_pool(pool_, update, [this](const std::shared_ptr<Pending>& applied) {
    applying_ = false;
    for (Task& done : applied->done) done();
    apply_pending();
  });
}

}  // namespace quokka
