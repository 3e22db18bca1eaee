#include "protocol/client/name_resolver.h"

#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <deque>
#include <system_error>
#include <thread>
#include <utility>

#include "protocol/base/crash_report.h"
#include "protocol/base/mutex.h"

namespace quokka {
namespace {

constexpr Duration kPatience = Duration::seconds(1);  // with a name whose last answer is known
constexpr size_t kThreadsMax = 32;
constexpr size_t kNamesMax = 10000;  // remembered

Result<Addresses> addresses_of(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  if (const int failed = ::getaddrinfo(host.c_str(), nullptr, &hints, &found); failed != 0) {
    return Error{ErrorCode::NETWORK_EXCEPTION, ::gai_strerror(failed)};
  }
  Addresses addresses;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    char text[NI_MAXHOST];
    if (::getnameinfo(each->ai_addr, each->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST) != 0) continue;
    if (std::find(addresses.begin(), addresses.end(), text) == addresses.end()) addresses.emplace_back(text);
  }
  ::freeaddrinfo(found);
  if (addresses.empty()) return Error{ErrorCode::NETWORK_EXCEPTION, "it has no address"};
  return addresses;
}

}  // namespace

// Callbacks of one resolver. Its loop's thread only.
struct NameResolver::Waiting {
  struct One {
    Done done;
    Loop::TimerId timer = 0;
  };

  void finish(Loop& loop, uint64_t id, Result<Addresses> found) {
    const auto at = all.find(id);
    if (at == all.end()) return;
    One one = std::move(at->second);
    all.erase(at);
    if (one.timer != 0) loop.cancel(one.timer);
    one.done(std::move(found));
  }

  std::map<uint64_t, One> all;
  uint64_t next = 1;
};

struct NameLookups::Core : std::enable_shared_from_this<Core> {
  struct Asker {
    const NameResolver* resolver;
    Loop* loop;
    std::weak_ptr<NameResolver::Waiting> waiting;
    uint64_t id;
  };
  struct Name {
    Addresses last;  // empty: none was good yet
    bool under_way = false;
    MonoTime since;  // it is under way
    std::vector<Asker> askers;
  };

  explicit Core(Lookup l) : lookup(std::move(l)) {}

  // How long to wait before the last answer serves: whoever asks while a look-up hangs does not wait as long as the first one did.
  Duration ask(const std::string& host, Asker asker) {
    const MonoTime now = asker.loop->now();
    MutexLock lock(mutex);
    if (names.size() >= kNamesMax) std::erase_if(names, [](const auto& each) { return !each.second.under_way; });
    Name& name = names[host];
    name.askers.push_back(std::move(asker));
    if (std::exchange(name.under_way, true)) return std::max(Duration{}, name.since + kPatience - now);
    name.since = now;
    queue.push_back(host);
    if (threads == kThreadsMax) return kPatience;
    ++threads;
    try {
      std::thread([core = shared_from_this()] { core->work(); }).detach();
    } catch (const std::system_error& error) {
      --threads;
      if (threads > 0) return kPatience;  // one of them takes it
      queue.clear();
      answer(name, Error{ErrorCode::NETWORK_EXCEPTION, std::string("no thread can be started to look it up: ") + error.what()});
    }
    return kPatience;
  }

  void work() {
    const SignalStack signal_stack;
    ::pthread_setname_np(::pthread_self(), "resolver");
    while (true) {
      std::string host;
      {
        MutexLock lock(mutex);
        if (queue.empty()) {
          --threads;
          return;
        }
        host = std::move(queue.front());
        queue.pop_front();
      }
      Result<Addresses> found = lookup(host);
      MutexLock lock(mutex);
      answer(names[host], std::move(found));
    }
  }

  // Posts under the lock: whoever destroys a resolver, and then its loop, waits for the lock in forget(). A loop's own lock is never held when this
  // one is taken.
  void answer(Name& name, Result<Addresses> found) REQUIRES(mutex) {
    if (found.ok()) name.last = *found;
    if (!found.ok() && !name.last.empty()) found = name.last;
    name.under_way = false;
    for (Asker& each : std::exchange(name.askers, {})) {
      each.loop->post([loop = each.loop, weak = std::move(each.waiting), id = each.id, found]() mutable {
        if (auto waiting = weak.lock()) waiting->finish(*loop, id, std::move(found));
      });
    }
  }

  Addresses last_answer(const std::string& host) {
    MutexLock lock(mutex);
    const auto at = names.find(host);
    return at == names.end() ? Addresses() : at->second.last;
  }

  void forget(const NameResolver* resolver) {
    MutexLock lock(mutex);
    for (auto& [host, name] : names) std::erase_if(name.askers, [resolver](const Asker& each) { return each.resolver == resolver; });
  }

  const Lookup lookup;
  Mutex mutex;
  std::map<std::string, Name> names GUARDED_BY(mutex);
  std::deque<std::string> queue GUARDED_BY(mutex);
  size_t threads GUARDED_BY(mutex) = 0;
};

NameLookups::NameLookups(Lookup lookup) : core_(std::make_shared<Core>(std::move(lookup))) {}

Result<Addresses> look_up_host(const std::string& host) { return addresses_of(host, 0); }

NameLookups& NameLookups::shared() {
  static NameLookups all(&look_up_host);
  return all;
}

NameResolver::NameResolver(Loop& loop, NameLookups& lookups) : loop_(loop), lookups_(lookups.core_), waiting_(std::make_shared<Waiting>()) {}

NameResolver::~NameResolver() { lookups_->forget(this); }

void NameResolver::resolve(const std::string& host, Done done) {
  const uint64_t id = waiting_->next++;
  Waiting::One& one = waiting_->all[id];
  one.done = std::move(done);
  const std::weak_ptr<Waiting> weak = waiting_;
  if (Result<Addresses> numeric = addresses_of(host, AI_NUMERICHOST); numeric.ok()) {
    loop_.post([&loop = loop_, weak, id, found = std::move(numeric)]() mutable {
      if (auto waiting = weak.lock()) waiting->finish(loop, id, std::move(found));
    });
    return;
  }
  const Duration patience = lookups_->ask(host, {this, &loop_, weak, id});
  one.timer = loop_.call_after(patience, [&loop = loop_, weak, id, host, lookups = lookups_] {
    auto waiting = weak.lock();
    if (!waiting || !waiting->all.contains(id)) return;
    waiting->all.at(id).timer = 0;
    if (Addresses last = lookups->last_answer(host); !last.empty()) waiting->finish(loop, id, std::move(last));
  });
}

}  // namespace quokka
