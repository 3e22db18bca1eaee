// The ZooKeeper session of production, on ZooKeeper's C client. It lasts for ever: an expired session is followed by a new one.
//
// The session's id and password are kept in a file, so that the start after a process was killed finds its session and ends it: its ephemeral
// znodes go at once instead of after the session timeout. session_file.h says when this is safe.
//
// A session that no server has answered for its timeout is reported as expired. The client goes on asking for it: after an outage of the whole
// ensemble it still exists, and the broker keeps its registration. Servers that were restored from a backup do not know it, and a new one begins.
//
// Watches: on a reconnect the C client sends all of them in one packet, which must stay below the server's limit. Watched reads therefore move
// to further sessions, that serve nothing else, when a session holds much.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "coord/session/session_file.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/loop.h"
#include "protocol/client/name_resolver.h"

namespace quokka {

class ZookeeperTunnel;

struct SessionSecurity {
  const ZookeeperTunnel* tunnel = nullptr;  // to the same servers, if connections are secured; outlives the sessions
  bool set_acl = false;                     // zookeeper.set.acl: znodes are created as znode_access.h says

  // The default for all sessions of this process. The main thread sets it before the first one begins.
  static SessionSecurity& of_process();
};

// 1 MB, unless -Djute.maxbuffer raises it.
size_t request_bytes_max_of_process();

struct ZookeeperSettings {
  std::string servers;  // zookeeper.connect (connect_string.h)
  int32_t session_timeout_ms = 18000;
  size_t in_flight_max = 256;              // requests sent and not answered
  // Bytes as they are sent, the chroot included. A server closes the connection of a packet above its jute.maxbuffer (1 MiB).
  size_t request_bytes_max = request_bytes_max_of_process();
  size_t watch_bytes_max = 512 * 1024;     // of one session, then another is opened
  SessionFile session_file;
  Duration reopen_delay = Duration::seconds(1);  // after a failure to open a session
  NameLookups* names = &NameLookups::shared();   // outlives the client
  SessionSecurity security = SessionSecurity::of_process();
};

class ZookeeperClient final : public ZookeeperSession {
 public:
  // Connects at once. Loop and pool outlive the client and the end of close(). Constructed on any thread before others use it, destroyed on the
  // loop's thread or when the loop has stopped.
  ZookeeperClient(Loop& loop, Pool& pool, ZookeeperSettings settings);
  // Without close() the sessions are closed in the background.
  ~ZookeeperClient() override;

  // Sessions that are open, the watch-only ones included.
  size_t session_count() const;

  void add_listener(ZookeeperListener& listener) override;
  void remove_listener(ZookeeperListener& listener) override;
  int64_t session_id() const override;
  bool is_own_session(int64_t session_id) const override;
  int32_t session_timeout_ms() const override;
  bool is_connected() const override;
  std::string connection_problem() const override;
  void observe_latency(Function<void(Duration)> observer) override;
  uint64_t connects() const override;
  uint64_t authentication_failures() const override;
  void create(std::string path, ZnodeData data, CreateMode mode, CreateDone done) override;
  void remove(std::string path, int32_t version, RemoveDone done) override;
  void set(std::string path, ZnodeData data, int32_t version, StatDone done) override;
  void multi(std::vector<ZkOp> ops, MultiDone done) override;
  void exists(std::string path, Watch watch, StatDone done) override;
  void get(std::string path, Watch watch, DataDone done) override;
  void get_children(std::string path, Watch watch, ChildrenDone done) override;
  void call_after(Duration delay, Task task) override;
  // It removes the session file once the session is known to have ended.
  void close(Task done) override;

 private:
  struct Core;
  std::shared_ptr<Core> core_;
};

}  // namespace quokka
