// Keeps the ZooKeeper operations of client requests from delaying those of the cluster.
#pragma once

#include <memory>

#include "coord/session/zookeeper_session.h"

namespace quokka {

// A session completes its operations in order, and one request of a client can need thousands. This
// class has at most kInFlightMax reads in flight and queues the others. The controller and other
// direct users of the session therefore wait only for those reads, and for the writes in flight.
//
// Writes are not queued, and the first read from a read's callback takes the place of that read.
// An update thus waits once for each attempt, and rarely conflicts because of the queue. Unlike in
// other sessions, these operations run before queued reads that were called earlier.
//
// The CoordinationSubsystem owns it, and only the session's loop calls it.
class PacedSession final : public ZookeeperSession {
 public:
  static constexpr size_t kInFlightMax = 64;

  // The session outlives this object.
  explicit PacedSession(ZookeeperSession& session) : session_(session) {}

  void create(std::string path, ZnodeData data, CreateMode mode, CreateDone done) override;
  void remove(std::string path, int32_t version, RemoveDone done) override;
  void set(std::string path, ZnodeData data, int32_t version, StatDone done) override;
  void multi(std::vector<ZkOp> ops, MultiDone done) override;
  void exists(std::string path, Watch watch, StatDone done) override;
  void get(std::string path, Watch watch, DataDone done) override;
  void get_children(std::string path, Watch watch, ChildrenDone done) override;

  void add_listener(ZookeeperListener& listener) override { session_.add_listener(listener); }
  void remove_listener(ZookeeperListener& listener) override { session_.remove_listener(listener); }
  int64_t session_id() const override { return session_.session_id(); }
  bool is_own_session(int64_t id) const override { return session_.is_own_session(id); }
  int32_t session_timeout_ms() const override { return session_.session_timeout_ms(); }
  bool is_connected() const override { return session_.is_connected(); }
  uint64_t connects() const override { return session_.connects(); }
  std::string connection_problem() const override { return session_.connection_problem(); }
  uint64_t next_number() override { return session_.next_number(); }
  void call_after(Duration delay, Task task) override {
    session_.call_after(delay, std::move(task));
  }
  void close(Task done) override { session_.close(std::move(done)); }

 private:
  class Backlog;

  template <class Method, class Done>
  void read(Method method, std::string path, Watch watch, Done done);

  ZookeeperSession& session_;
  // The callbacks of the reads in flight own the backlog. When the session closes, it destroys
  // those callbacks, and with them the queued reads.
  std::weak_ptr<Backlog> backlog_;
};

}  // namespace quokka
