// The controller's work for one link.
#pragma once

#include <vector>

#include "broker/link/config_sync.h"
#include "broker/link/link_control.h"
#include "broker/link/offset_sync.h"
#include "broker/link/promoter.h"
#include "broker/link/sync_task.h"
#include "broker/link/topic_sync.h"

namespace quokka::links {

// It runs the syncs and polls on a timer, and passes commands on. No task waits for another, so a
// silent source does not delay a failover. LinkCoordinator owns it, and it runs on the coordination
// loop.
class LinkSupervisor {
 public:
  // The references must outlive this object.
  LinkSupervisor(NodeContext& context, LinkStore& store, LinkPtr link);

  bool serves(const Link& link) { return control_.source().serves(link); }
  // For the commands of set_up_link() it only reports the progress. The caller cancels the
  // coroutine before it destroys this object.
  Async<Result<LinksReport>> run(const LinkCommand& command);
  // Polls the brokers first, unless that has just happened. `done` may never run.
  void refresh(Task done);
  LinkReport report(bool lists_partitions) const;

 private:
  std::vector<SyncReport> syncs() const;
  void tick();
  void run_syncs();
  Async<Status> check_promotion(const LinkCommand& command);
  Async<Result<LinksReport>> await_protection(const LinkCommand& command);
  Async<Status> sync_for_the_last_time(const std::vector<std::string>& topics);
  std::vector<std::string> warnings_for(const std::vector<std::string>& topics) const;

  LinkControl control_;
  TopicSync topics_;
  OffsetSync offsets_;
  ConfigSync configs_;
  SyncTask topic_task_, config_task_, offset_task_, acl_task_, deletion_task_, watch_task_;
  Promoter promoter_;
  bool is_polling_ = false;
  MonoTime synced_at_, watched_at_;
  LinkState synced_state_ = LinkState::active;
  LinkOptions synced_options_;  // A change of the options takes effect at once.
  Scope scope_;
};

}  // namespace quokka::links
