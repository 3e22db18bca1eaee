#include "coord/session/zookeeper_client.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "coord/session/connect_string.h"
#include "coord/session/ensemble_addresses.h"
#include "coord/session/oversized_writes.h"
#include "coord/session/session_file.h"
#include "coord/session/zookeeper_handle.h"
#include "coord/session/zookeeper_tunnel.h"
#include "protocol/base/log.h"
#include "protocol/base/scope.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

using Completion = std::variant<ZookeeperSession::CreateDone, ZookeeperSession::RemoveDone, ZookeeperSession::StatDone, ZookeeperSession::DataDone,
                                ZookeeperSession::ChildrenDone, ZookeeperSession::MultiDone>;

struct Operation {
  ZkRequest request;
  Completion done;
  MonoTime called_at;
};

// The same types serve different operations; which one it is, the request says.
void complete(Operation& operation, ZkAnswer answer) {
  answer.results.resize(operation.request.ops.size());
  switch (operation.request.kind) {
    case ZkRequest::Kind::create:
      return std::get<ZookeeperSession::CreateDone>(operation.done)(answer.outcome, std::move(answer.results[0].path));
    case ZkRequest::Kind::remove: return std::get<ZookeeperSession::RemoveDone>(operation.done)(answer.outcome);
    case ZkRequest::Kind::set: return std::get<ZookeeperSession::StatDone>(operation.done)(answer.outcome, answer.results[0].stat);
    case ZkRequest::Kind::exists: return std::get<ZookeeperSession::StatDone>(operation.done)(answer.outcome, answer.stat);
    case ZkRequest::Kind::get:
      return std::get<ZookeeperSession::DataDone>(operation.done)(answer.outcome, std::move(answer.data), answer.stat);
    case ZkRequest::Kind::get_children:
      return std::get<ZookeeperSession::ChildrenDone>(operation.done)(answer.outcome, std::move(answer.children), answer.stat);
    case ZkRequest::Kind::multi: {
      MultiResult result;
      result.outcome = answer.outcome;
      result.results = std::move(answer.results);
      return std::get<ZookeeperSession::MultiDone>(operation.done)(std::move(result));
    }
  }
}

void fail(Operation& operation, ZkOutcome outcome) {
  ZkAnswer answer;
  answer.outcome = outcome;
  complete(operation, std::move(answer));
}

size_t bytes_of(const ZkRequest& request, size_t chroot_bytes) {
  size_t bytes = request.path.size() + chroot_bytes + 64;
  for (const ZkOp& op : request.ops) bytes += op.path.size() + chroot_bytes + (op.data ? op.data->size() : 0) + 64;
  return bytes;
}

bool has_valid_paths(const ZkRequest& request) {
  if (!request.is_write()) return is_valid_znode_path(request.path);
  return std::all_of(request.ops.begin(), request.ops.end(), [](const ZkOp& op) { return is_valid_znode_path(op.path, op.mode); });
}

}  // namespace

struct ZookeeperClient::Core : std::enable_shared_from_this<Core> {
  // A watch is on the znode itself (exists, get) or on its list of children.
  struct WatchKey {
    bool children = false;
    std::string path;
    auto operator<=>(const WatchKey&) const = default;
  };
  struct WatchPlace {
    size_t session = 0;
    bool is_set = false;
    size_t reads = 0;  // watched reads under way
  };

  // The first session serves everything, further ones only watched reads.
  struct Session final : ZookeeperHandle::Owner {
    Session(Core& c, size_t i) : core(c), index(i) {}
    void on_state(ZookeeperHandle::State state, const SessionKey& now, int32_t timeout) override { core.on_state(index, state, now, timeout); }
    void on_watch_event(WatchEvent event, const std::string& path) override { core.on_watch_event(index, event, path); }
    void on_answer(uint64_t call, ZkAnswer answer) override { core.on_answer(index, call, std::move(answer)); }

    Core& core;
    const size_t index;
    std::unique_ptr<ZookeeperHandle> handle;
    SessionKey key;
    bool connected = false;
    std::map<uint64_t, Operation> held;  // by order of call
    std::map<uint64_t, Operation> sent;
    size_t watch_bytes = 0;
  };

  // A session that is resumed only to be closed: that of the previous process, or this one's after close().
  struct EarlierSession final : ZookeeperHandle::Owner {
    EarlierSession(Core& c, int64_t i) : core(c), id(i) {}
    void on_state(ZookeeperHandle::State state, const SessionKey& now, int32_t timeout) override;
    void on_watch_event(WatchEvent, const std::string&) override {}
    void on_answer(uint64_t, ZkAnswer) override {}

    Core& core;
    const int64_t id;
    std::unique_ptr<ZookeeperHandle> handle;
    Function<void(bool has_ended)> on_confirmed;  // set only by confirm_close()
  };

  Core(Loop& l, Pool& p, ZookeeperSettings s) : loop(l), pool(p), settings(std::move(s)) {}

  void start();
  void on_addresses(const std::vector<HostPort>& now);
  void begin();
  void look_at_names();
  void open(ZookeeperHandle& handle, std::optional<SessionKey> key);
  // As in the packet that sets watches anew.
  size_t bytes_of_watch(const WatchKey& key) const { return connect.chroot.size() + key.path.size() + 4; }
  void resume_and_close(const SessionKey& key);
  void open_session(size_t index);
  void reopen_later(size_t index);
  void retire(Session& session);
  void retire(std::shared_ptr<ZookeeperHandle> handle, Task then);
  void call(ZkRequest::Kind kind, std::vector<ZkOp> ops, std::string path, Watch watch, Completion done);
  void fail_later(Operation operation, ZkOutcome outcome);
  size_t home_of(const WatchKey& key);
  void forget_watch_read(const WatchKey& key, bool is_set);
  void pump(Session& session);
  void on_state(size_t index, ZookeeperHandle::State state, const SessionKey& key, int32_t timeout);
  void on_answer(size_t index, uint64_t call, ZkAnswer answer);
  void on_watch_event(size_t index, WatchEvent event, const std::string& path);
  void drop_watch(size_t index, const WatchKey& key);
  void on_connected(Session& session, const SessionKey& key, int32_t timeout);
  void on_silence();
  void lose_first_session();
  void renew_first_handle();
  void on_watch_session_lost(Session& session);
  void hold_again(Session& session);
  void tell(SessionEvent event);
  void tell_watch(WatchEvent event, const std::string& path);
  void store(const SessionKey& key);
  void close(Task done);

  template <class F>
  Task task(F f) {
    return scope.bind([this, f = std::move(f)]() mutable { f(*shared_from_this()); });
  }

  Loop& loop;
  Pool& pool;
  const ZookeeperSettings settings;
  ConnectString connect;
  std::string connect_problem;  // of the connect string itself
  std::unique_ptr<EnsembleAddresses> ensemble;
  std::vector<HostPort> addresses;
  bool looks_often = true;
  Scope scope{loop};  // is closed with the client, which this object may outlive
  Scope::Timer silence_timer{scope};  // runs while the first session is without connection
  std::vector<std::unique_ptr<Session>> sessions;
  std::unique_ptr<EarlierSession> earlier;
  std::map<WatchKey, WatchPlace> watches;
  std::vector<ZookeeperListener*> listeners;
  Function<void(Duration)> latency_observer = [](Duration) {};
  OversizedWrites oversized{zookeeper_request_bytes_max({})};
  uint64_t connects = 0;
  uint64_t authentication_failures = 0;
  std::set<int64_t> own_ids;
  uint64_t next_call = 1;
  int64_t id = 0;
  int32_t timeout_ms = 0;
  bool expiring = false;  // between `expired` and `established`
  bool has_ephemerals = false;  // This client has tried to create an ephemeral znode.
  size_t closing = 0;  // handles that are being closed
  Task close_done;
  // The file is written by the pool, one write at a time, the last one wins.
  bool storing = false;
  bool store_again = false;
  SessionKey to_store;

 private:
  void confirm_close(const SessionKey& key, Task done);
  void remove_file(Task done);
};

void ZookeeperClient::Core::start() {
  timeout_ms = settings.session_timeout_ms;
  sessions.push_back(std::make_unique<Session>(*this, 0));
  Result<ConnectString> parsed = parse_connect_string(settings.servers);
  if (!parsed.ok()) {
    connect_problem = parsed.error().message;
    return log_error("A ZooKeeper session cannot be opened: {}", connect_problem);
  }
  connect = std::move(*parsed);
  if (settings.security.tunnel != nullptr) {
    if (settings.security.tunnel->entrances().empty())
      return log_error("A ZooKeeper session cannot be opened: {}", settings.security.tunnel->problem());
    return loop.post(task([](Core& core) { core.on_addresses(core.settings.security.tunnel->entrances()); }));
  }
  ensemble =
      std::make_unique<EnsembleAddresses>(loop, *settings.names, connect.servers, [this](const std::vector<HostPort>& now) { on_addresses(now); });
  loop.post(task([](Core& core) { core.ensemble->look(true); }));
}

void ZookeeperClient::Core::on_addresses(const std::vector<HostPort>& now) {
  if (scope.is_closed()) return;
  const bool is_first = addresses.empty();
  addresses = now;
  std::string text;
  for (const HostPort& each : now) text += (text.empty() ? "" : ", ") + each.str();
  if (settings.security.tunnel == nullptr) log_info("Connecting to ZooKeeper on {}: the servers resolve to {}", connect.servers_text(), text);
  if (is_first) return begin();
  for (auto& session : sessions) {
    if (session->handle != nullptr) session->handle->set_servers(addresses);
  }
  if (earlier && earlier->handle) earlier->handle->set_servers(addresses);
}

// Names matter to who looks for a server.
void ZookeeperClient::Core::look_at_names() {
  if (scope.is_closed()) return;
  const bool often = std::any_of(sessions.begin(), sessions.end(), [](const auto& each) { return !each->connected; });
  if (std::exchange(looks_often, often) != often && ensemble) ensemble->look(often);
}

void ZookeeperClient::Core::open(ZookeeperHandle& handle, std::optional<SessionKey> key) {
  handle.open(addresses, connect.chroot, settings.session_timeout_ms, key);
}

void ZookeeperClient::Core::begin() {
  if (settings.session_file.path.empty()) return open_session(0);
  pool.run([weak = weak_from_this(), &to = loop, file = settings.session_file] {
    to.post([weak, stored = read_session_file(file)] {
      auto core = weak.lock();
      if (!core || core->scope.is_closed()) return;
      if (stored) {
        core->resume_and_close(*stored);
      } else {
        core->open_session(0);
      }
    });
  });
}

void ZookeeperClient::Core::resume_and_close(const SessionKey& key) {
  own_ids.insert(key.id);
  earlier = std::make_unique<EarlierSession>(*this, key.id);
  earlier->handle = std::make_unique<ZookeeperHandle>(loop, pool, *earlier);
  open(*earlier->handle, key);
}

void ZookeeperClient::Core::EarlierSession::on_state(ZookeeperHandle::State state, const SessionKey& now, int32_t) {
  if (state == ZookeeperHandle::State::connecting) return;
  if (on_confirmed) return std::exchange(on_confirmed, {})(state == ZookeeperHandle::State::connected || state == ZookeeperHandle::State::expired);
  const bool is_alive = state == ZookeeperHandle::State::connected && now.id == id;
  log_info("ZooKeeper session 0x{:x} of an earlier run of this broker {}", static_cast<uint64_t>(id),
           is_alive ? "is still open and is closed now" : "has expired or was closed");
  // Closing tells the server and waits for it: ephemerals are gone when the new session begins.
  Core& c = core;
  c.retire(std::move(handle), c.task([](Core& to) {
    to.earlier.reset();
    to.open_session(0);
  }));
}

void ZookeeperClient::Core::open_session(size_t index) {
  Session& session = *sessions[index];
  session.handle = std::make_unique<ZookeeperHandle>(loop, pool, session, settings.security.set_acl);
  session.key = {};
  open(*session.handle, std::nullopt);
  look_at_names();
}

void ZookeeperClient::Core::reopen_later(size_t index) {
  scope.call_after(settings.reopen_delay, task([index](Core& core) {
                    if (index < core.sessions.size() && core.sessions[index]->handle == nullptr) core.open_session(index);
                  }));
}

// A dead handle is closed in the background; a new one takes its place.
void ZookeeperClient::Core::retire(Session& session) {
  session.connected = false;
  if (session.handle != nullptr) retire(std::move(session.handle), nullptr);
}

void ZookeeperClient::Core::retire(std::shared_ptr<ZookeeperHandle> handle, Task then) {
  ++closing;
  // The core is kept alive so that close() can wait for these too.
  handle->close([core = shared_from_this(), handle, t = std::move(then)]() mutable {
    --core->closing;
    if (t) t();
    if (core->closing == 0 && core->close_done) std::exchange(core->close_done, Task())();
  });
}

void ZookeeperClient::Core::call(ZkRequest::Kind kind, std::vector<ZkOp> ops, std::string path, Watch watch, Completion done) {
  Operation operation;
  operation.request.kind = kind;
  operation.request.ops = std::move(ops);
  operation.request.path = std::move(path);
  operation.request.watch = watch;
  operation.done = std::move(done);
  operation.called_at = loop.now();
  if (scope.is_closed()) return;
  if (!has_valid_paths(operation.request)) return fail_later(std::move(operation), ZkOutcome::invalid_argument);
  const size_t bytes = bytes_of(operation.request, connect.chroot.size());
  if (operation.request.is_write() && oversized.rejects(bytes, loop.now())) {
    log_error_every(Duration::seconds(10),
                    "A write of {} bytes to znode {} is not sent, because ZooKeeper keeps closing the connection for writes of that size. "
                    "Set -Djute.maxbuffer on all ZooKeeper servers as high as in the brokers' KAFKA_OPTS, and try again after a minute",
                    bytes, std::ranges::max(operation.request.ops, {}, [](const ZkOp& op) { return op.data ? op.data->size() : 0; }).path);
    return fail_later(std::move(operation), ZkOutcome::invalid_argument);
  }
  if (bytes > settings.request_bytes_max) {
    log_warn_every(Duration::seconds(10),
                   "A ZooKeeper request of {} bytes is not sent, because the limit is {}. To raise it to at most 4 MiB, set "
                   "-Djute.maxbuffer on the ZooKeeper servers and in the brokers' KAFKA_OPTS",
                   bytes, settings.request_bytes_max);
    return fail_later(std::move(operation), ZkOutcome::invalid_argument);
  }
  if (expiring) return fail_later(std::move(operation), ZkOutcome::session_expired);
  for (const ZkOp& op : operation.request.ops) has_ephemerals |= op.mode == CreateMode::ephemeral;
  size_t index = 0;
  if (watch == Watch::yes) index = home_of({kind == ZkRequest::Kind::get_children, operation.request.path});
  Session& session = *sessions[index];
  session.held.emplace(next_call++, std::move(operation));
  pump(session);
}

void ZookeeperClient::Core::fail_later(Operation operation, ZkOutcome outcome) {
  loop.post(task([late = std::move(operation), outcome](Core&) mutable { fail(late, outcome); }));
}

// Where the watch is, or else the first session with room for it.
size_t ZookeeperClient::Core::home_of(const WatchKey& key) {
  auto found = watches.find(key);
  if (found == watches.end()) {
    size_t index = 0;
    while (index < sessions.size() && sessions[index]->watch_bytes + bytes_of_watch(key) > settings.watch_bytes_max) ++index;
    if (index == sessions.size()) {
      log_info("ZooKeeper session 0x{:x} holds {} bytes of watches: opening session number {} for further watches", static_cast<uint64_t>(id),
               sessions.back()->watch_bytes, index + 1);
      sessions.push_back(std::make_unique<Session>(*this, index));
      open_session(index);
    }
    sessions[index]->watch_bytes += bytes_of_watch(key);
    found = watches.emplace(key, WatchPlace{index, false, 0}).first;
  }
  ++found->second.reads;
  return found->second.session;
}

void ZookeeperClient::Core::forget_watch_read(const WatchKey& key, bool is_set) {
  auto found = watches.find(key);
  if (found == watches.end()) return;
  WatchPlace& place = found->second;
  if (place.reads > 0) --place.reads;
  if (is_set) place.is_set = true;
  if (place.is_set || place.reads > 0) return;
  sessions[place.session]->watch_bytes -= bytes_of_watch(key);
  watches.erase(found);
}

void ZookeeperClient::Core::pump(Session& session) {
  while (session.connected && !session.held.empty() && session.sent.size() < settings.in_flight_max) {
    auto moved = session.held.extract(session.held.begin());
    const uint64_t call = moved.key();
    const ZkRequest& request = session.sent.insert(std::move(moved)).position->second.request;
    // Another server may serve this session: it must not be behind what the first session wrote.
    if (session.index > 0) session.handle->sync();
    session.handle->call(call, request);
  }
}

void ZookeeperClient::Core::on_answer(size_t index, uint64_t call, ZkAnswer answer) {
  Session& session = *sessions[index];
  auto found = session.sent.find(call);
  if (found == session.sent.end()) return;  // ended with its session
  const ZkRequest& request = found->second.request;
  if (answer.outcome == ZkOutcome::connection_loss && !request.is_write()) {
    // The event that tells of the loss is on its way, or was here.
    session.held.insert(session.sent.extract(found));
    if (session.connected) loop.post(task([index](Core& core) {
      if (index < core.sessions.size()) core.pump(*core.sessions[index]);
    }));
    return;
  }
  if (answer.outcome == ZkOutcome::session_expired && index > 0) {
    session.held.insert(session.sent.extract(found));
    return;
  }
  if (request.is_write()) {
    const size_t bytes = bytes_of(request, connect.chroot.size());
    if (answer.outcome == ZkOutcome::connection_loss) oversized.on_connection_loss(bytes, loop.now());
    if (answer.outcome == ZkOutcome::ok) oversized.on_response(bytes);
  }
  Operation operation = std::move(session.sent.extract(found).mapped());
  if (operation.request.watch == Watch::yes) {
    const bool is_set = answer.outcome == ZkOutcome::ok ||
                        (answer.outcome == ZkOutcome::no_node && operation.request.kind == ZkRequest::Kind::exists);
    forget_watch_read({operation.request.kind == ZkRequest::Kind::get_children, operation.request.path}, is_set);
  }
  const auto keep = shared_from_this();
  latency_observer(loop.now() - operation.called_at);
  complete(operation, std::move(answer));
  if (!scope.is_closed() && index < sessions.size()) pump(*sessions[index]);
}

void ZookeeperClient::Core::on_state(size_t index, ZookeeperHandle::State state, const SessionKey& key, int32_t timeout) {
  const auto keep = shared_from_this();
  Session& session = *sessions[index];
  switch (state) {
    case ZookeeperHandle::State::connected: return on_connected(session, key, timeout);
    case ZookeeperHandle::State::connecting:
      if (!session.connected) return;
      session.connected = false;
      look_at_names();
      if (index == 0 && id != 0) {
        log_warn("Disconnected: connection to ZooKeeper lost, session 0x{:x}. Reconnecting", static_cast<uint64_t>(id));
        silence_timer.call_after(Duration::millis(timeout_ms), task([](Core& core) { core.on_silence(); }));
        tell(SessionEvent::disconnected);
      }
      return;
    case ZookeeperHandle::State::unopened:
      log_error("This process cannot open a ZooKeeper session to '{}': it lacks memory or file descriptors (ulimit -n). Retrying", settings.servers);
      retire(session);
      return reopen_later(index);
    case ZookeeperHandle::State::auth_failed:
      ++authentication_failures;
      log_error("Auth failed: ZooKeeper at '{}' refuses this broker's authentication", settings.servers);
      break;
    case ZookeeperHandle::State::expired: break;
  }
  const bool can_hurry = state == ZookeeperHandle::State::expired;
  retire(session);
  if (index > 0) {
    on_watch_session_lost(session);
  } else {
    log_warn("Session expired: ZooKeeper session 0x{:x} has expired", static_cast<uint64_t>(session.key.id));
    lose_first_session();
  }
  if (scope.is_closed()) return;
  if (can_hurry) {
    open_session(index);
  } else {
    reopen_later(index);
  }
}

void ZookeeperClient::Core::on_connected(Session& session, const SessionKey& key, int32_t timeout) {
  const bool is_new = session.key.id == 0;
  session.key = key;
  session.connected = true;
  look_at_names();
  if (session.index == 0) {
    timeout_ms = timeout;
    silence_timer.cancel();
    oversized.on_connected();
    if (is_new || expiring) {
      id = key.id;
      own_ids.insert(id);
      expiring = false;
      if (is_new) store(key);
      log_info("ZooKeeper session 0x{:x} {} with {}, negotiated timeout {} ms", static_cast<uint64_t>(id),
               is_new ? "established" : "was kept and reconnected", settings.servers, timeout);
      tell(SessionEvent::established);
    } else {
      log_info("Reconnected to ZooKeeper, session 0x{:x}", static_cast<uint64_t>(id));
      tell(SessionEvent::reconnected);
    }
  }
  if (!scope.is_closed()) pump(session);
}

// The C client reports an expiry only when a server tells it.
void ZookeeperClient::Core::on_silence() {
  log_warn(
      "ZooKeeper session timed out: no ZooKeeper server has answered for {} ms. Session 0x{:x} may have expired, and "
      "is treated as expired",
      timeout_ms, static_cast<uint64_t>(id));
  const auto keep = shared_from_this();
  lose_first_session();
  if (!scope.is_closed()) renew_first_handle();
}

// A handle tells servers the last transaction that it has seen, and one with older data, as after the restoration of a backup, closes the connection
// without a word. A new handle asks for the same session and has seen nothing.
void ZookeeperClient::Core::renew_first_handle() {
  Session& session = *sessions[0];
  retire(session);
  session.handle = std::make_unique<ZookeeperHandle>(loop, pool, session, settings.security.set_acl);
  open(*session.handle, session.key);
}

void ZookeeperClient::Core::lose_first_session() {
  silence_timer.cancel();
  if (id == 0 && !expiring) return;  // it never was: its operations wait for the next
  watches.clear();
  sessions[0]->watch_bytes = 0;
  if (std::exchange(id, 0) == 0) return;
  expiring = true;
  std::map<uint64_t, std::pair<ZkOutcome, Operation>> lost;
  for (auto& session : sessions) {
    for (auto& [call, operation] : std::exchange(session->held, {})) lost.try_emplace(call, ZkOutcome::session_expired, std::move(operation));
    for (auto& [call, operation] : std::exchange(session->sent, {})) {
      const bool may_be_done = operation.request.is_write();
      lost.try_emplace(call, may_be_done ? ZkOutcome::connection_loss : ZkOutcome::session_expired, std::move(operation));
    }
  }
  while (sessions.size() > 1) {
    retire(*sessions.back());
    sessions.pop_back();
  }
  for (auto& [call, each] : lost) {
    latency_observer(loop.now() - each.second.called_at);
    fail(each.second, each.first);
    if (scope.is_closed()) return;
  }
  tell(SessionEvent::expired);
}

// Its watches are lost although the first session lives: whoever waits for them is told to look again.
void ZookeeperClient::Core::on_watch_session_lost(Session& session) {
  hold_again(session);
  std::vector<WatchKey> lost;
  for (const auto& [key, place] : watches) {
    if (place.session == session.index && place.is_set) lost.push_back(key);
  }
  for (const WatchKey& key : lost) drop_watch(session.index, key);
  for (const WatchKey& key : lost) {
    tell_watch(key.children ? WatchEvent::children_changed : WatchEvent::data_changed, key.path);
    if (scope.is_closed()) return;
  }
}

void ZookeeperClient::Core::hold_again(Session& session) { session.held.merge(session.sent); }

void ZookeeperClient::Core::on_watch_event(size_t index, WatchEvent event, const std::string& path) {
  if (event != WatchEvent::children_changed) drop_watch(index, {false, path});
  if (event == WatchEvent::children_changed || event == WatchEvent::deleted) drop_watch(index, {true, path});
  const auto keep = shared_from_this();
  tell_watch(event, path);
}

void ZookeeperClient::Core::drop_watch(size_t index, const WatchKey& key) {
  auto found = watches.find(key);
  if (found == watches.end() || found->second.session != index) return;
  found->second.is_set = false;
  if (found->second.reads > 0) return;
  sessions[index]->watch_bytes -= bytes_of_watch(key);
  watches.erase(found);
}

void ZookeeperClient::Core::tell(SessionEvent event) {
  if (event == SessionEvent::established || event == SessionEvent::reconnected) ++connects;
  const std::vector<ZookeeperListener*> all = listeners;
  for (ZookeeperListener* each : all) {
    if (scope.is_closed()) return;
    if (std::count(listeners.begin(), listeners.end(), each) != 0) each->on_session(event);
  }
}

void ZookeeperClient::Core::tell_watch(WatchEvent event, const std::string& path) {
  const std::vector<ZookeeperListener*> all = listeners;
  for (ZookeeperListener* each : all) {
    if (scope.is_closed()) return;
    if (std::count(listeners.begin(), listeners.end(), each) != 0) each->on_watch(event, path);
  }
}

void ZookeeperClient::Core::store(const SessionKey& key) {
  if (settings.session_file.path.empty()) return;
  to_store = key;
  if (storing) {
    store_again = true;
    return;
  }
  storing = true;
  pool.run([weak = weak_from_this(), &to = loop, file = settings.session_file, key] {
    if (Status written = write_session_file(file, key); !written.ok()) log_error("{}", written.error().message);
    to.post([weak] {
      auto core = weak.lock();
      if (!core) return;
      core->storing = false;
      if (std::exchange(core->store_again, false) && !core->scope.is_closed()) core->store(core->to_store);
    });
  });
}

void ZookeeperClient::Core::close(Task done) {
  if (scope.is_closed()) return;
  scope.close();
  ensemble.reset();
  listeners.clear();
  const bool was_connected = sessions[0]->connected;
  for (auto& session : sessions) {
    session->held.clear();
    session->sent.clear();
    retire(*session);
  }
  if (earlier && earlier->handle) retire(std::move(earlier->handle), nullptr);
  close_done = [this, was_connected, d = done ? std::move(done) : Task([] {})]() mutable {
    if (has_ephemerals && id != 0) return confirm_close(sessions[0]->key, std::move(d));
    // If the session may still exist, its file stays, so that the next start closes it.
    if (!was_connected) return d();
    remove_file(std::move(d));
  };
  if (closing == 0) loop.post([core = shared_from_this()] {
    if (core->close_done) std::exchange(core->close_done, Task())();
  });
}

// zookeeper_close() closes its socket as soon as any packet arrives. If other responses or watch events are pending, the server then drops the
// connection without reading the close request. The ephemeral znodes would stay, and Kafka could not start with this broker's id. A resumed session has
// no requests and no watches, so a second close succeeds.
void ZookeeperClient::Core::confirm_close(const SessionKey& key, Task done) {
  constexpr Duration kTimeout = Duration::seconds(3);
  earlier = std::make_unique<EarlierSession>(*this, key.id);
  earlier->handle = std::make_unique<ZookeeperHandle>(loop, pool, *earlier);
  const Loop::TimerId timer = loop.call_after(kTimeout, [core = shared_from_this()] { std::exchange(core->earlier->on_confirmed, {})(false); });
  earlier->on_confirmed = [this, timer, done = std::move(done)](bool has_ended) mutable {
    if (!has_ended)
      log_warn("ZooKeeper has not confirmed the end of session 0x{:x}. Kafka can start with this broker's id when the session has expired, after {} ms",
               static_cast<uint64_t>(earlier->id), timeout_ms);
    retire(std::move(earlier->handle), [this, has_ended, done = std::move(done)]() mutable { has_ended ? remove_file(std::move(done)) : done(); });
    loop.cancel(timer);
  };
  open(*earlier->handle, key);
}

void ZookeeperClient::Core::remove_file(Task done) {
  if (settings.session_file.path.empty()) return done();
  pool.run([file = settings.session_file, &to = loop, done = std::move(done)]() mutable {
    remove_session_file(file);
    to.post(std::move(done));
  });
}

size_t request_bytes_max_of_process() { return zookeeper_request_bytes_max(*jvm_properties()); }

SessionSecurity& SessionSecurity::of_process() {
  static SessionSecurity security;
  return security;
}

ZookeeperClient::ZookeeperClient(Loop& loop, Pool& pool, ZookeeperSettings settings)
    : core_(std::make_shared<Core>(loop, pool, std::move(settings))) {
  core_->start();
}

ZookeeperClient::~ZookeeperClient() {
  // A crash must leave the session file: what is not closed in order is found by the next start.
  core_->scope.close();
  core_->ensemble.reset();
  core_->listeners.clear();
}

void ZookeeperClient::close(Task done) { core_->close(std::move(done)); }
void ZookeeperClient::call_after(Duration delay, Task task) { core_->scope.call_after(delay, std::move(task)); }
size_t ZookeeperClient::session_count() const { return core_->sessions.size(); }
void ZookeeperClient::add_listener(ZookeeperListener& listener) { core_->listeners.push_back(&listener); }
void ZookeeperClient::remove_listener(ZookeeperListener& listener) { std::erase(core_->listeners, &listener); }
std::string ZookeeperClient::connection_problem() const {
  if (core_->settings.security.tunnel != nullptr) return is_connected() ? std::string() : core_->settings.security.tunnel->problem();
  if (is_connected() || !core_->ensemble) return core_->connect_problem;
  const std::string names = core_->ensemble->problem();
  return names.empty() ? names : "cannot resolve " + names;
}
void ZookeeperClient::observe_latency(Function<void(Duration)> observer) { core_->latency_observer = std::move(observer); }
uint64_t ZookeeperClient::connects() const { return core_->connects; }
uint64_t ZookeeperClient::authentication_failures() const {
  const ZookeeperTunnel* tunnel = core_->settings.security.tunnel;
  return core_->authentication_failures + (tunnel != nullptr ? tunnel->authentication_failures() : 0);
}
int64_t ZookeeperClient::session_id() const { return core_->id; }
bool ZookeeperClient::is_own_session(int64_t session_id) const { return core_->own_ids.count(session_id) != 0; }
int32_t ZookeeperClient::session_timeout_ms() const { return core_->timeout_ms; }
bool ZookeeperClient::is_connected() const { return !core_->scope.is_closed() && core_->id != 0 && core_->sessions[0]->connected; }

void ZookeeperClient::create(std::string path, ZnodeData data, CreateMode mode, CreateDone done) {
  core_->call(ZkRequest::Kind::create, {ZkOp::create(std::move(path), std::move(data), mode)}, {}, Watch::no, std::move(done));
}

void ZookeeperClient::remove(std::string path, int32_t version, RemoveDone done) {
  core_->call(ZkRequest::Kind::remove, {ZkOp::remove(std::move(path), version)}, {}, Watch::no, std::move(done));
}

void ZookeeperClient::set(std::string path, ZnodeData data, int32_t version, StatDone done) {
  core_->call(ZkRequest::Kind::set, {ZkOp::set(std::move(path), std::move(data), version)}, {}, Watch::no, std::move(done));
}

void ZookeeperClient::multi(std::vector<ZkOp> ops, MultiDone done) {
  core_->call(ZkRequest::Kind::multi, std::move(ops), {}, Watch::no, std::move(done));
}

void ZookeeperClient::exists(std::string path, Watch watch, StatDone done) {
  core_->call(ZkRequest::Kind::exists, {}, std::move(path), watch, std::move(done));
}

void ZookeeperClient::get(std::string path, Watch watch, DataDone done) {
  core_->call(ZkRequest::Kind::get, {}, std::move(path), watch, std::move(done));
}

void ZookeeperClient::get_children(std::string path, Watch watch, ChildrenDone done) {
  core_->call(ZkRequest::Kind::get_children, {}, std::move(path), watch, std::move(done));
}

}  // namespace quokka
