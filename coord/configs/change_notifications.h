// Sequential znodes below one parent that tell of changes elsewhere: /config/changes, /kafka-acl-changes, /delegation_token/token_changes. Each
// broker handles those it has not seen, in order, and anyone removes those that are old.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"
#include "protocol/base/scope.h"

namespace quokka {

// Used on the session's loop.
class ChangeNotifications final : public ZookeeperListener {
 public:
  struct Change {
    std::string path;
    std::string data;
  };
  // What is new, in order. `done` is called once it has been dealt with; until then no more is handed over.
  using Handler = Function<void(std::vector<Change> changes, Task done)>;

  // `parent`: "/config/changes", `prefix`: "config_change_". The session outlives this.
  ChangeNotifications(ZookeeperSession& session, Loop& loop, std::string parent, std::string prefix);
  ~ChangeNotifications();
  ChangeNotifications(const ChangeNotifications&) = delete;
  ChangeNotifications& operator=(const ChangeNotifications&) = delete;

  // All that are there are new at the start: what they tell of may be gone by then.
  // `reload` must read everything again. It is called when changes may have happened without a notification that can be read, for example
  // because ZooKeeper was restored from a backup. It is not called for a new session, for which the owner reloads anyway.
  void start(Handler handler, Task reload);
  // Calls `reload` after a pause. The owner calls this when it has failed to read something.
  void reload_later();
  // Returns when the handler was last given a change. Any thread may call it.
  MonoTime changed_at() const { return changed_at_; }

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  static constexpr int64_t kLifeMs = 15 * 60 * 1000;
  static constexpr Duration kReloadPause = Duration::seconds(30);

  void look();
  void look_later();
  void check_continuity(const ZnodeStat& parent);
  void on_children(const std::vector<std::string>& children);
  void hand_over(std::vector<Change> changes, int64_t last);
  void purge(const std::vector<std::string>& children);
  void end_look();

  ZookeeperSession& session_;
  Loop& loop_;
  const std::string parent_;
  const std::string prefix_;
  Handler handler_;
  Task reload_;
  std::optional<ZnodeStat> listed_;  // of the parent, at the last listing
  bool was_disconnected_ = false;    // since the last listing
  bool is_new_session_ = false;      // since the last listing
  int64_t last_handled_ = -1;
  std::atomic<MonoTime> changed_at_{MonoTime()};
  std::map<std::string, int64_t> created_ms_;  // of children that were read
  bool looking_ = false;
  bool look_again_ = false;
  Scope session_scope_{loop_};  // restarts with each session, which reads everything again
  Scope::Timer retry_{session_scope_}, reload_timer_{session_scope_};
};

}  // namespace quokka
