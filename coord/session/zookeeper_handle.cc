#include "coord/session/zookeeper_handle.h"

#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "coord/session/result_codes.h"
#include "coord/session/server_list.h"
#include "coord/session/server_rotation.h"
#include "coord/znodes/znode_access.h"
#include "protocol/base/log.h"

namespace quokka {

// Shared by the handle, the C client's callbacks and tasks under way. Used on the loop only, but for `loop` and `servers` and, while the handle is being
// opened and closed on the pool, watcher_context.
struct ZookeeperHandle::Link : std::enable_shared_from_this<Link> {
  Link(Loop& l, Pool& p, Owner* o, bool protects) : loop(l), pool(p), owner(o), protects_znodes(protects) {}

  Loop& loop;
  Pool& pool;
  Owner* owner;  // null: closed, or the handle is gone
  const bool protects_znodes;
  zhandle_t* zh = nullptr;
  bool is_open = false;      // open() was called
  bool init_ended = false;   // and is done on the pool
  bool close_wanted = false;
  Task closed;
  std::shared_ptr<Link>* watcher_context = nullptr;  // what the C client holds; freed after its threads are gone

  // The search for a server that answers.
  std::optional<ServerRotation> rotation;
  std::optional<ServerList> servers;
  Duration session_timeout;
  bool is_connected = false;
  std::string attempted;      // the server that it was waiting for when this was last looked at
  uint64_t search = 0;        // counts searches: their timers end with them

  void on_init(zhandle_t* handle);
  void on_state(State state, const SessionKey& key, int32_t timeout_ms);
  void look_for_server();
  void look_at_attempt();
  void hand_over_list();
  void wake_client();
  void start_close();
};

namespace {

ZnodeStat stat_of(const Stat& from) {
  ZnodeStat to;
  to.czxid = from.czxid;
  to.mzxid = from.mzxid;
  to.pzxid = from.pzxid;
  to.ctime_ms = from.ctime;
  to.mtime_ms = from.mtime;
  to.version = from.version;
  to.children = from.numChildren;
  to.children_version = from.cversion;
  to.ephemeral_owner = from.ephemeralOwner;
  return to;
}

int mode_of(CreateMode mode) {
  switch (mode) {
    case CreateMode::persistent: return ZOO_PERSISTENT;
    case CreateMode::ephemeral: return ZOO_EPHEMERAL;
    case CreateMode::persistent_sequential: return ZOO_PERSISTENT_SEQUENTIAL;
    case CreateMode::ephemeral_sequential: return ZOO_EPHEMERAL_SEQUENTIAL;
  }
  return ZOO_PERSISTENT;
}

// Null data has length -1 on the wire.
const char* data_pointer(const ZnodeData& data) { return data ? data->data() : nullptr; }
int data_length(const ZnodeData& data) { return data ? static_cast<int>(data->size()) : -1; }

}  // namespace

// One call under way: freed by its completion. For a multi it also holds what the C client writes results to.
struct CallUnderWay {
  Function<void(ZkAnswer)> answer;
  size_t op_count = 1;
  std::vector<zoo_op_t> ops;
  std::vector<zoo_op_result_t> results;
  std::vector<Stat> stats;
  std::vector<std::vector<char>> paths;

  void finish(ZkAnswer done) {
    if (done.results.size() != op_count) done.results.resize(op_count);
    answer(std::move(done));
    delete this;
  }
};

namespace {

CallUnderWay* under_way(const void* data) { return const_cast<CallUnderWay*>(static_cast<const CallUnderWay*>(data)); }

ZkAnswer write_answer(int rc) {
  ZkAnswer answer;
  answer.outcome = outcome_of_write(rc);
  answer.results.resize(1);
  answer.results[0].outcome = answer.outcome;
  return answer;
}

void on_created(int rc, const char* value, const void* data) {
  ZkAnswer answer = write_answer(rc);
  if (rc == ZOK) answer.results[0].path = value;
  under_way(data)->finish(std::move(answer));
}

void on_removed(int rc, const void* data) { under_way(data)->finish(write_answer(rc)); }

void on_set(int rc, const Stat* stat, const void* data) {
  ZkAnswer answer = write_answer(rc);
  if (rc == ZOK) answer.results[0].stat = stat_of(*stat);
  under_way(data)->finish(std::move(answer));
}

void on_multi(int rc, const void* data) {
  CallUnderWay* call = under_way(data);
  ZkAnswer answer;
  answer.outcome = outcome_of_write(rc);
  answer.results.resize(call->ops.size());
  std::vector<int> codes;
  for (const zoo_op_result_t& result : call->results) codes.push_back(result.err);
  if (const std::optional<size_t> failed = failed_operation(rc, codes)) answer.results[*failed].outcome = answer.outcome;
  for (size_t i = 0; i < call->ops.size() && rc == ZOK; ++i) {
    ZkOpResult& result = answer.results[i];
    result.outcome = ZkOutcome::ok;
    if (call->ops[i].type == ZOO_CREATE_OP) result.path = call->paths[i].data();
    if (call->ops[i].type == ZOO_SETDATA_OP) result.stat = stat_of(call->stats[i]);
  }
  call->finish(std::move(answer));
}

void on_exists(int rc, const Stat* stat, const void* data) {
  ZkAnswer answer;
  answer.outcome = outcome_of_read(rc);
  if (rc == ZOK) answer.stat = stat_of(*stat);
  under_way(data)->finish(std::move(answer));
}

void on_data(int rc, const char* value, int length, const Stat* stat, const void* data) {
  ZkAnswer answer;
  answer.outcome = outcome_of_read(rc);
  if (rc == ZOK) {
    if (length >= 0 && value != nullptr) answer.data.emplace(value, static_cast<size_t>(length));
    answer.stat = stat_of(*stat);
  }
  under_way(data)->finish(std::move(answer));
}

void on_children(int rc, const String_vector* names, const Stat* stat, const void* data) {
  ZkAnswer answer;
  answer.outcome = outcome_of_read(rc);
  if (rc == ZOK) {
    answer.children.reserve(static_cast<size_t>(names->count));
    for (int i = 0; i < names->count; ++i) answer.children.emplace_back(names->data[i]);
    answer.stat = stat_of(*stat);
  }
  under_way(data)->finish(std::move(answer));
}

void on_synced(int, const char*, const void*) {}

// The C client only reads it.
const ACL_vector* acl_for(const std::string& path, bool protects_znodes) {
  // The servers put the users of the session in place of the first entry's.
  static ACL entries[] = {{ZOO_PERM_ALL, ZOO_AUTH_IDS}, {ZOO_PERM_READ, ZOO_ANYONE_ID_UNSAFE}};
  static const ACL_vector readable = {2, entries}, secret = {1, entries};
  switch (protects_znodes ? znodes::protected_access(path) : znodes::ZnodeAccess::open) {
    case znodes::ZnodeAccess::open:
      break;
    case znodes::ZnodeAccess::readable:
      return &readable;
    case znodes::ZnodeAccess::secret:
      return &secret;
  }
  return &ZOO_OPEN_ACL_UNSAFE;
}

int start_multi(zhandle_t* zh, const ZkRequest& request, bool protects_znodes, CallUnderWay* call) {
  const size_t count = request.ops.size();
  call->ops.resize(count);
  call->results.resize(count);
  call->stats.resize(count);
  call->paths.resize(count);
  for (size_t i = 0; i < count; ++i) {
    const ZkOp& op = request.ops[i];
    zoo_op_t* to = &call->ops[i];
    switch (op.kind) {
      case ZkOp::Kind::check: zoo_check_op_init(to, op.path.c_str(), op.version); break;
      case ZkOp::Kind::remove: zoo_delete_op_init(to, op.path.c_str(), op.version); break;
      case ZkOp::Kind::set: zoo_set_op_init(to, op.path.c_str(), data_pointer(op.data), data_length(op.data), op.version, &call->stats[i]); break;
      case ZkOp::Kind::create:
        call->paths[i].resize(op.path.size() + 32);  // a sequence number comes behind it
        zoo_create_op_init(to, op.path.c_str(), data_pointer(op.data), data_length(op.data), acl_for(op.path, protects_znodes), mode_of(op.mode),
                           call->paths[i].data(), static_cast<int>(call->paths[i].size()));
        break;
    }
  }
  // On an expired session zoo_amulti frees memory that is free already, or was never allocated. The event that tells of the expiry may still be on
  // its way here. A session cannot expire during the call: its connection must be lost and another one made before, which takes far longer.
  if (zoo_state(zh) != ZOO_CONNECTED_STATE) return ZCONNECTIONLOSS;
  return zoo_amulti(zh, static_cast<int>(count), call->ops.data(), call->results.data(), on_multi, call);
}

int start(zhandle_t* zh, const ZkRequest& request, bool protects_znodes, CallUnderWay* call) {
  const int watch = request.watch == Watch::yes ? 1 : 0;
  switch (request.kind) {
    case ZkRequest::Kind::create: {
      const ZkOp& op = request.ops[0];
      return zoo_acreate(zh, op.path.c_str(), data_pointer(op.data), data_length(op.data), acl_for(op.path, protects_znodes), mode_of(op.mode),
                         on_created, call);
    }
    case ZkRequest::Kind::remove: return zoo_adelete(zh, request.ops[0].path.c_str(), request.ops[0].version, on_removed, call);
    case ZkRequest::Kind::set: {
      const ZkOp& op = request.ops[0];
      return zoo_aset(zh, op.path.c_str(), data_pointer(op.data), data_length(op.data), op.version, on_set, call);
    }
    case ZkRequest::Kind::multi:
      return start_multi(zh, request, protects_znodes, call);
    case ZkRequest::Kind::exists: return zoo_aexists(zh, request.path.c_str(), watch, on_exists, call);
    case ZkRequest::Kind::get: return zoo_aget(zh, request.path.c_str(), watch, on_data, call);
    case ZkRequest::Kind::get_children: return zoo_aget_children2(zh, request.path.c_str(), watch, on_children, call);
  }
  return ZBADARGUMENTS;
}

std::optional<WatchEvent> watch_event_of(int type) {
  if (type == ZOO_CREATED_EVENT) return WatchEvent::created;
  if (type == ZOO_DELETED_EVENT) return WatchEvent::deleted;
  if (type == ZOO_CHANGED_EVENT) return WatchEvent::data_changed;
  if (type == ZOO_CHILD_EVENT) return WatchEvent::children_changed;
  return std::nullopt;
}

std::optional<ZookeeperHandle::State> state_of(int state) {
  if (state == ZOO_CONNECTED_STATE) return ZookeeperHandle::State::connected;
  if (state == ZOO_CONNECTING_STATE || state == ZOO_ASSOCIATING_STATE || state == ZOO_NOTCONNECTED_STATE) return ZookeeperHandle::State::connecting;
  if (state == ZOO_EXPIRED_SESSION_STATE) return ZookeeperHandle::State::expired;
  if (state == ZOO_AUTH_FAILED_STATE) return ZookeeperHandle::State::auth_failed;
  return std::nullopt;
}

// The C client's own lines, "2026-01-02 03:04:05,678:99(0x7f):ZOO_ERROR@function@123: what happened"; it has one place for all handles. While an
// ensemble is away it says the same several times a second.
void on_log_line(const char* text) {
  std::string_view line(text);
  // ZookeeperClient logs an expiry itself, and expects one when it confirms a close.
  if (line.find("has expired") != std::string_view::npos) return;
  // The made-up address and name of a ServerList would only mislead an operator.
  if (line.find(ServerList::kNoServer) != std::string_view::npos) return;
  if (line.find(ServerList::kDomain) != std::string_view::npos) line = line.substr(0, line.rfind(" ["));
  const size_t level = line.find(":ZOO_");
  const size_t function = level == std::string_view::npos ? level : line.find('@', level);
  const size_t what = function == std::string_view::npos ? function : line.find(": ", function);
  if (what == std::string_view::npos) return log_warn("ZooKeeper client: {}", line);
  const std::string_view origin = line.substr(function + 1, what - function - 1);
  log_warn_every_for(origin, Duration::seconds(10), "ZooKeeper client: {}", line.substr(what + 2));
}

// On a thread of the C client.
template <class Link>
void on_event(zhandle_t* zh, int type, int state, const char* path, void* context) {
  std::shared_ptr<Link> link = *static_cast<std::shared_ptr<Link>*>(context);
  Loop& loop = link->loop;
  if (type != ZOO_SESSION_EVENT) {
    const std::optional<WatchEvent> event = watch_event_of(type);
    if (!event || path == nullptr) return;
    loop.post([link = std::move(link), e = *event, p = std::string(path)] {
      if (link->owner != nullptr) link->owner->on_watch_event(e, p);
    });
    return;
  }
  const std::optional<ZookeeperHandle::State> now = state_of(state);
  if (!now) return;
  SessionKey key;
  key.id = zoo_client_id(zh)->client_id;
  std::memcpy(key.password.data(), zoo_client_id(zh)->passwd, key.password.size());
  loop.post([link = std::move(link), zh, s = *now, key, timeout = zoo_recv_timeout(zh)] {
    if (link->zh == nullptr && !link->init_ended) link->zh = zh;  // the event overtook the answer of the initialisation
    link->on_state(s, key, timeout);
  });
}

}  // namespace

ZookeeperHandle::ZookeeperHandle(Loop& loop, Pool& pool, Owner& owner, bool protects_znodes)
    : link_(std::make_shared<Link>(loop, pool, &owner, protects_znodes)) {}

ZookeeperHandle::~ZookeeperHandle() { close(nullptr); }

void ZookeeperHandle::open(std::vector<HostPort> servers, const std::string& chroot, int32_t session_timeout_ms, std::optional<SessionKey> key) {
  QUOKKA_CHECK(!link_->is_open && !servers.empty(), "a handle is opened once, with servers");
  link_->is_open = true;
  link_->watcher_context = new std::shared_ptr<Link>(link_);
  link_->rotation.emplace(std::move(servers));
  link_->servers.emplace(link_->rotation->list());
  link_->session_timeout = Duration::millis(session_timeout_ms);
  link_->pool.run([link = link_, list = link_->servers->connect_string() + chroot, session_timeout_ms, key] {
    zoo_set_debug_level(ZOO_LOG_LEVEL_WARN);
    clientid_t id{};
    if (key) {
      id.client_id = key->id;
      std::memcpy(id.passwd, key->password.data(), sizeof id.passwd);
    }
    zhandle_t* zh = zookeeper_init2(list.c_str(), on_event<Link>, session_timeout_ms, key ? &id : nullptr, link->watcher_context,
                                    ZOO_NO_LOG_CLIENTENV, on_log_line);
    if (zh != nullptr) link->servers->allow_changes_if([zh] { return zoo_state(zh) != ZOO_CONNECTED_STATE; });
    link->loop.post([link, zh] { link->on_init(zh); });
  });
}

void ZookeeperHandle::Link::on_init(zhandle_t* handle) {
  init_ended = true;
  zh = handle;
  if (close_wanted) {
    start_close();
  } else if (zh == nullptr) {
    if (owner != nullptr) owner->on_state(State::unopened, SessionKey{}, 0);
  } else if (!is_connected) {
    look_for_server();
  }
}

void ZookeeperHandle::Link::on_state(State state, const SessionKey& key, int32_t timeout_ms) {
  ++search;
  const bool was_connected = std::exchange(is_connected, state == State::connected);
  // A connected client need not resolve its list. Otherwise it does so whenever its thread wakes.
  if (zh != nullptr) zoo_set_servers_resolution_delay(zh, is_connected ? -1 : 0);
  if (is_connected && rotation->on_connected()) hand_over_list();
  if (was_connected && state == State::connecting) look_for_server();
  if (owner != nullptr) owner->on_state(state, key, timeout_ms);
}

void ZookeeperHandle::set_servers(std::vector<HostPort> servers) {
  Link& link = *link_;
  if (link.rotation && link.rotation->on_servers(std::move(servers))) link.hand_over_list();
}

// Each server gets its share of the session timeout, and no more than a third of it.
void ZookeeperHandle::Link::look_for_server() {
  attempted.clear();
  look_at_attempt();
}

void ZookeeperHandle::Link::look_at_attempt() {
  if (owner == nullptr || zh == nullptr) return;
  // The C client has one buffer for this text: what another handle writes into it at the same time is no server of this list, or is looked at again.
  std::string now = zoo_get_current_server(zh);
  if (now == attempted && rotation->on_silence(now)) {
    log_warn_every_for(now, Duration::seconds(30), "ZooKeeper server {} does not answer: trying the others", now);
    hand_over_list();
    now.clear();
  }
  attempted = std::move(now);
  wake_client();  // It may have missed a new list, or wait for ServerList::kNoServer behind a firewall.
  const auto looks = static_cast<int64_t>(2 * std::max<size_t>(3, rotation->size()));
  loop.call_after({session_timeout.us / looks}, [weak = weak_from_this(), of = search] {
    if (auto link = weak.lock(); link && link->search == of) link->look_at_attempt();
  });
}

void ZookeeperHandle::Link::hand_over_list() {
  servers->replace(rotation->list());
  wake_client();
}

// Makes the C client's thread, which may be waiting for a server, resolve its list again. Any request does that.
void ZookeeperHandle::Link::wake_client() {
  if (zh != nullptr && !is_connected) zoo_async(zh, "/", on_synced, nullptr);
}

void ZookeeperHandle::call(uint64_t call, const ZkRequest& request) {
  const auto answer = [call](const std::shared_ptr<Link>& link, ZkAnswer done) {
    link->loop.post([link, call, d = std::move(done)]() mutable {
      if (link->owner != nullptr) link->owner->on_answer(call, std::move(d));
    });
  };
  auto* started = new CallUnderWay;
  started->op_count = request.ops.size();
  started->answer = [link = link_, answer](ZkAnswer done) { answer(link, std::move(done)); };
  const int rc = link_->zh == nullptr ? static_cast<int>(ZCONNECTIONLOSS) : start(link_->zh, request, link_->protects_znodes, started);
  if (rc == ZOK) return;
  ZkAnswer refused;
  refused.outcome = request.is_write() ? outcome_of_write(rc) : outcome_of_read(rc);
  started->finish(std::move(refused));
}

void ZookeeperHandle::sync() {
  if (link_->zh != nullptr) zoo_async(link_->zh, "/", on_synced, nullptr);
}

void ZookeeperHandle::close(Task done) {
  if (link_->close_wanted) return;
  link_->owner = nullptr;
  link_->close_wanted = true;
  link_->closed = std::move(done);
  if (!link_->is_open) link_->init_ended = true;
  if (link_->init_ended) link_->start_close();
}

void ZookeeperHandle::Link::start_close() {
  pool.run([link = shared_from_this(), handle = std::exchange(zh, nullptr)] {
    if (handle != nullptr) zookeeper_close(handle);
    delete std::exchange(link->watcher_context, nullptr);
    Loop& to = link->loop;
    to.post([link] {
      if (link->closed) std::exchange(link->closed, Task())();
    });
  });
}

}  // namespace quokka
