// Reads, watches and changes the znodes of the links.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coord/link/link.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/async.h"
#include "protocol/base/result.h"

namespace quokka::links {

// Every broker has one, and only the controller's makes changes. LinkSubsystem owns it, and it runs
// on the coordination loop.
class LinkStore final : private ZookeeperListener {
 public:
  // Is called again if another writer was faster, and possibly on top of its own change. The link
  // is nullopt if it does not exist, and resetting it removes the znode.
  using Edit = std::function<Status(std::optional<Link>&)>;

  // `on_read` runs after each successful read. The session must outlive this object.
  LinkStore(Loop& loop, ZookeeperSession& session, Task on_read);
  ~LinkStore();
  LinkStore(const LinkStore&) = delete;
  LinkStore& operator=(const LinkStore&) = delete;

  // A link whose znode cannot be parsed keeps its last known state.
  const LinkTable& links() const { return links_; }
  LinkPtr find(const std::string& link_name) const;

  // Reads all links. `done` may be empty.
  void refresh(Function<void(Status)> done);
  // Repeats a read that has failed.
  void tick();
  // links() has the change on success. `edit` is not called after a cancellation.
  Async<Status> edit(std::string link_name, const Edit& edit);

 private:
  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;
  void read();
  void read_links(const std::vector<std::string>& names);
  void on_link(const std::string& link_name, ZkOutcome outcome, const ZnodeData& data,
               const ZnodeStat& stat);
  void finish_read(ZkOutcome outcome);

  Loop& loop_;
  ZookeeperSession& session_;
  Task on_read_;
  LinkTable links_;
  std::vector<Function<void(Status)>> waiting_;  // for the next read
  bool has_failed_ = false;

  // These belong to the read in progress.
  std::vector<Function<void(Status)>> served_;
  LinkTable next_;
  size_t pending_ = 0;
  ZkOutcome failure_ = ZkOutcome::ok;
  Status parsed_;
};

}  // namespace quokka::links
