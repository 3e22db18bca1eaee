// Runs the fetchers of the links that are assigned to one event loop.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "broker/link/link_fetcher.h"

namespace quokka::links {

// LocalMirrors owns one for each event loop, and posts every call to loop().
class MirrorHost {
 public:
  using Reported = Function<void(std::vector<MirrorProgress>)>;

  // The references must outlive this object.
  MirrorHost(NodeContext& context, Loop& loop, GroupRewinder& rewinder)
      : context_(context), tails_(context, loop, rewinder), scope_(loop) {}

  Loop& loop() const { return scope_.loop(); }

  // The responses of each link share `bytes_max`.
  void set_links(const LinkTable& links, int64_t bytes_max);
  // `done` runs when the seals are committed, or after a second.
  void obey(const LinkOrders& orders, Reported done);
  // Calls `done` on any thread.
  void stop(Task done);

 private:
  void watch_roles();
  void report(const std::string& link, MonoTime deadline, Reported done);

  NodeContext& context_;
  TailRemover tails_;
  std::map<std::string, std::unique_ptr<LinkFetcher>> fetchers_;
  bool is_watching_ = false;
  FetchWaiterPtr waiter_;  // ControlNews drops a waiter that nobody else holds.
  Scope scope_;
};

}  // namespace quokka::links
