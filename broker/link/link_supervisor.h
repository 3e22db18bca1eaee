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
  using Reported = Function<void(Result<LinksReport>)>;

  // The references must outlive this object.
  LinkSupervisor(NodeContext& context, LinkStore& store, LinkPtr link);

  bool serves(const Link& link) { return control_.source().serves(link); }
  // The command must concern an existing link. For create, alter and reverse it only reports the
  // progress.
  void run(const LinkCommand& command, Reported done);
  // Polls the brokers first, unless that has just happened.
  void refresh(Task done);
  LinkReport report(bool lists_partitions) const;
  std::vector<SyncReport> syncs() const;

 private:
  void tick();
  void run_syncs();
  void await_offsets(LinksReport progress, Reported done);
  void sync_for_the_last_time(const std::vector<std::string>& topics, Function<void(Status)> done);
  std::vector<std::string> promotion_warnings(const std::vector<std::string>& topics) const;
  void add_clashes(std::vector<std::string>& warnings) const;

  LinkControl control_;
  TopicSync topics_;
  ConfigSync configs_;
  OffsetSync offsets_;
  bool is_next_config_sync_complete_ = false;
  SyncTask topic_task_, config_task_, offset_task_, acl_task_;
  Promoter promoter_;
  bool is_polling_ = false;
  MonoTime synced_at_;
  LinkOptions synced_options_;  // A change of the options takes effect at once.
};

}  // namespace quokka::links
