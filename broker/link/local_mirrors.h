// This broker's share of all links: it keeps clients from writing to mirrors, runs the fetchers,
// and obeys the controller's orders.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "broker/link/group_rewinder.h"
#include "broker/link/link_metrics.h"
#include "broker/link/link_store.h"
#include "broker/link/mirror_host.h"

namespace quokka::links {

// LinkSubsystem owns it, and calls it on the coordination loop, where all callbacks run too.
class LocalMirrors {
 public:
  // The references must outlive this object.
  LocalMirrors(NodeContext& context, LinkStore& store, LinkMetrics& metrics);

  // Reads the promotion marks and the links. No client may be admitted before `done`.
  void prepare(StepDone done);
  // Puts the store's links into effect.
  void apply();
  void update_metrics();
  void obey(LinkOrders orders, Function<void(Result<OrderResults>)> done);
  void stop(Task done);

 private:
  void write_marks(const std::vector<Uuid>& ids);
  void end_wait_for_marks();
  void put_into_effect(const LinkTable& stored);
  Async<Status> read_links();
  Async<OrderResults> perform(LinkOrders orders);
  Async<Status> check_candidate(const Link& candidate);
  // `done` runs on any thread.
  void ask_host(const LinkOrders& orders, MirrorHost::Reported done);
  size_t host_of(const std::string& link) const;

  NodeContext& context_;
  LinkStore& store_;
  LinkMetrics& metrics_;
  GroupRewinder rewinder_{context_};
  std::vector<std::unique_ptr<MirrorHost>> hosts_;
  std::set<Uuid> marked_;  // the mirrors whose promotion is durable in a log directory
  bool has_marks_ = false;
  bool is_writing_marks_ = false;
  bool awaits_marks_ = false;  // New links and orders wait for the write, but not for long.
  std::vector<Task> awaiting_marks_;
  LinkTable effective_;    // the stored links, with all marked mirrors promoted
  size_t candidates_ = 0;  // that are being checked
  Scope scope_;
  Scope::Timer marks_timer_{scope_};
};

}  // namespace quokka::links
