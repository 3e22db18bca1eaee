#include "coord/session/paced_session.h"

#include <deque>
#include <utility>

namespace quokka {

class PacedSession::Backlog : public std::enable_shared_from_this<Backlog> {
 public:
  // It calls the session with a callback that owns the backlog and calls complete().
  using Read = Function<void(ZookeeperSession&, std::shared_ptr<Backlog>)>;

  explicit Backlog(ZookeeperSession& session) : session_(session) {}

  void add(Read read) {
    if (std::exchange(offers_place_, false)) return pass_on(std::move(read));
    queued_.push_back(std::move(read));
    pass_on_queued();
  }

  template <class Callback>
  void complete(Callback callback) {
    offers_place_ = true;
    callback();
    offers_place_ = false;
    --in_flight_;
    pass_on_queued();
  }

 private:
  void pass_on(Read read) {
    ++in_flight_;
    read(session_, shared_from_this());
  }

  // After an expiry all reads are passed on, so that they fail with their session.
  void pass_on_queued() {
    while (!queued_.empty() && (in_flight_ < kInFlightMax || session_.session_id() == 0)) {
      Read next = std::move(queued_.front());
      queued_.pop_front();
      pass_on(std::move(next));
    }
  }

  ZookeeperSession& session_;
  std::deque<Read> queued_;
  size_t in_flight_ = 0;  // Writes do not count, or a steady stream of them would starve the reads.
  bool offers_place_ = false;  // The callback of a read runs, and has called no read yet.
};

template <class Method, class Done>
void PacedSession::read(Method method, std::string path, Watch watch, Done done) {
  std::shared_ptr<Backlog> backlog = backlog_.lock();
  if (!backlog) {
    backlog = std::make_shared<Backlog>(session_);
    backlog_ = backlog;
  }
  backlog->add([method, path = std::move(path), watch, done = std::move(done)](
                   ZookeeperSession& session, std::shared_ptr<Backlog> owner) mutable {
    auto complete = [owner = std::move(owner), done = std::move(done)](auto&&... results) mutable {
      owner->complete([&] { done(std::forward<decltype(results)>(results)...); });
    };
    (session.*method)(std::move(path), watch, std::move(complete));
  });
}

void PacedSession::exists(std::string path, Watch watch, StatDone done) {
  read(&ZookeeperSession::exists, std::move(path), watch, std::move(done));
}

void PacedSession::get(std::string path, Watch watch, DataDone done) {
  read(&ZookeeperSession::get, std::move(path), watch, std::move(done));
}

void PacedSession::get_children(std::string path, Watch watch, ChildrenDone done) {
  read(&ZookeeperSession::get_children, std::move(path), watch, std::move(done));
}

void PacedSession::create(std::string path, ZnodeData data, CreateMode mode, CreateDone done) {
  session_.create(std::move(path), std::move(data), mode, std::move(done));
}

void PacedSession::remove(std::string path, int32_t version, RemoveDone done) {
  session_.remove(std::move(path), version, std::move(done));
}

void PacedSession::set(std::string path, ZnodeData data, int32_t version, StatDone done) {
  session_.set(std::move(path), std::move(data), version, std::move(done));
}

void PacedSession::multi(std::vector<ZkOp> ops, MultiDone done) {
  session_.multi(std::move(ops), std::move(done));
}

}  // namespace quokka
