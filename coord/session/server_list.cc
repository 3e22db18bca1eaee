#include "coord/session/server_list.h"

#include <dlfcn.h>
#include <netdb.h>

#include <cstdint>
#include <map>
#include <utility>

#include "protocol/base/mutex.h"

namespace quokka {
namespace {

struct ServerLists {
  Mutex mutex;
  uint64_t created GUARDED_BY(mutex) = 0;
  std::map<std::string, ServerList*, std::less<>> by_name GUARDED_BY(mutex);
};

// It is never destroyed, because the threads of a C client may still run while the process exits.
ServerLists& server_lists() {
  static auto* const lists = new ServerLists;
  return *lists;
}

int system_getaddrinfo(const char* host, const char* port, const addrinfo* hints,
                       addrinfo** found) {
  static const auto next =
      reinterpret_cast<decltype(&::getaddrinfo)>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  return next(host, port, hints, found);
}

// Joins the C library's results for all servers into one list, which freeaddrinfo can free.
int addrinfo_of_servers(const std::vector<HostPort>& servers, addrinfo** found) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  hints.ai_socktype = SOCK_STREAM;
  *found = nullptr;
  addrinfo** end = found;
  for (const HostPort& server : servers) {
    const std::string port = std::to_string(server.port);
    if (system_getaddrinfo(server.host.c_str(), port.c_str(), &hints, end) != 0) *end = nullptr;
    while (*end != nullptr) end = &(*end)->ai_next;
  }
  return *found == nullptr ? EAI_NONAME : 0;
}

}  // namespace

ServerList::ServerList(std::vector<HostPort> servers) : current_(std::move(servers)) {
  ServerLists& lists = server_lists();
  const MutexLock lock(lists.mutex);
  name_ = "list-" + std::to_string(++lists.created) + std::string(kDomain);
  lists.by_name[name_] = this;
}

ServerList::~ServerList() {
  ServerLists& lists = server_lists();
  const MutexLock lock(lists.mutex);
  lists.by_name.erase(name_);
}

void ServerList::allow_changes_if(std::function<bool()> is_disconnected) {
  const MutexLock lock(server_lists().mutex);
  is_disconnected_ = std::move(is_disconnected);
}

void ServerList::replace(std::vector<HostPort> servers) {
  const MutexLock lock(server_lists().mutex);
  next_ = std::move(servers);
}

std::vector<HostPort> ServerList::resolve(std::string_view name) {
  ServerLists& lists = server_lists();
  const MutexLock lock(lists.mutex);
  const auto found = lists.by_name.find(name);
  if (found == lists.by_name.end()) return {};
  ServerList& list = *found->second;
  if (!list.next_ || !list.is_disconnected_ || !list.is_disconnected_()) return list.current_;
  list.current_ = *std::exchange(list.next_, std::nullopt);
  return {{std::string(kNoServer), 0}};
}

}  // namespace quokka

extern "C" int getaddrinfo(const char* host, const char* port, const addrinfo* hints,
                           addrinfo** found) {
  if (host != nullptr && std::string_view(host).ends_with(quokka::ServerList::kDomain))
    return quokka::addrinfo_of_servers(quokka::ServerList::resolve(host), found);
  return quokka::system_getaddrinfo(host, port, hints, found);
}
