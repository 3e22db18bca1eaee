// Watches the ACLs in ZooKeeper (/kafka-acl, /kafka-acl-extended), and changes them in the same way
// as Kafka and its tools, so that all brokers of a mixed cluster have the same ACLs. Every change
// writes a notification that all brokers watch.
//
// The node owns it, and uses it on the session's loop. It updates the Authorizer on the pool,
// because the cost is proportional to the number of ACLs. Changes that arrive during an update are
// batched into the next one.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/security/authorizer.h"
#include "coord/audit/change_audit.h"
#include "coord/configs/change_notifications.h"
#include "coord/session/paced_session.h"
#include "protocol/base/scope.h"

namespace quokka {

class RuleStore final : public ZookeeperListener {
 public:
  // All arguments must outlive this object. Edits go through `paced`, which wraps `session`.
  RuleStore(ZookeeperSession& session, PacedSession& paced, Loop& loop, Pool& pool,
            Authorizer& authorizer);
  ~RuleStore();
  RuleStore(const RuleStore&) = delete;
  RuleStore& operator=(const RuleStore&) = delete;

  // Reads all ACLs and watches for changes. `done` is called once the Authorizer has the ACLs.
  void start(Function<void(Status)> done);

  // An Edit computes the new ACLs of a resource from the current ones. It is called again if
  // another writer changed them in between. `done` is called once this broker's Authorizer has the
  // result. Edits that arrive during a write of the same resource are combined into the next write.
  using Edit = Function<std::vector<AccessRule>(std::vector<AccessRule> now)>;
  void change(ResourcePattern resource, Edit edit, Function<void(Status)> done);
  // Calls change(), and logs the ACLs that the edit added or removed if they were written.
  void change_for(const Requester& requester, const ResourcePattern& resource, Edit edit,
                  Function<void(Status)> done);

  // Returns when this broker last learned of a change. Any thread may call it.
  MonoTime changed_at() const {
    return std::max(literal_changes_.changed_at(), prefixed_changes_.changed_at());
  }

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent, const std::string&) override {}

 private:
  struct Loading;
  struct Editing;

  void load();
  void on_loaded(const Status& status);
  void load_type(const std::shared_ptr<Loading>& loading, PatternKind kind, std::string_view type);
  void finish_part(const std::shared_ptr<Loading>& loading);
  void on_changes(PatternKind kind, const std::vector<ChangeNotifications::Change>& changes,
                  Task done);
  // `done` gets nullopt if the session has expired. The next session reloads all ACLs.
  void read(const ResourcePattern& resource,
            Function<void(std::optional<Authorizer::Change>)> done);
  void write_queued(const ResourcePattern& resource);
  void apply(std::vector<Authorizer::Change> changes, bool replaces_all, Task done);
  void apply_pending();

  ZookeeperSession& session_;
  PacedSession& paced_;
  Pool& pool_;
  Authorizer& authorizer_;
  ChangeNotifications literal_changes_, prefixed_changes_;
  bool started_ = false;
  Function<void(Status)> on_started_;  // set until the first load completes

  std::weak_ptr<Loading> loading_;  // the load in progress

  struct QueuedEdit {
    Edit edit;
    Function<void(Status)> done;
  };
  // Has an entry for each resource with a write in flight: the edits for the next write.
  std::map<ResourcePattern, std::vector<QueuedEdit>> queued_;

  // The changes that have not been applied to the Authorizer yet.
  struct Pending {
    std::vector<Authorizer::Change> changes;
    bool replaces_all = false;
    std::vector<Task> done;
  };
  Pending pending_;
  bool applying_ = false;
  Scope scope_;
  Scope session_scope_;  // restarts when the session expires
};

}  // namespace quokka
