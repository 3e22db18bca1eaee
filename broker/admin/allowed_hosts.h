// Decides which Host headers the HTTP port accepts when it has no password.
//
// The check defeats DNS rebinding: a web site points its own name at this machine, and its scripts
// then read the pages through the browser of someone who can reach the port. Such a request always
// has the site's name as its Host. The names and addresses of this machine are allowed, and so is a
// request without the header.
//
// The broker and its AdminEndpoint share one. Any thread may call add(); only the thread of the
// endpoint calls allows().
#pragma once

#include <chrono>
#include <functional>
#include <future>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/mutex.h"

namespace quokka {

// The fully qualified name of this machine, if it has one. Blocks while it queries the resolver.
std::vector<std::string> resolve_machine_names();

class AllowedHosts {
 public:
  using NameLookup = std::function<std::vector<std::string>()>;

  // `lookup` finds this machine's DNS names. It first runs when a request has an unknown name, so
  // a slow resolver cannot delay the start. Its thread is detached and may outlive this object.
  explicit AllowedHosts(NameLookup lookup = resolve_machine_names);

  // Allows a name, an address, all names in a domain ("*.example.com"), or all names ("*"). Ignores
  // a port.
  void add(std::string_view host) EXCLUDES(mutex_);
  // An unknown name starts a DNS lookup at most once a minute, which blocks this call for up to a
  // second.
  bool allows(std::string_view host_header) EXCLUDES(mutex_);

 private:
  bool is_listed(const std::string& host) const EXCLUDES(mutex_);
  void add_machine_names() EXCLUDES(mutex_);

  // Only the thread of the endpoint accesses these fields.
  const NameLookup lookup_;
  std::future<std::vector<std::string>> pending_lookup_;
  std::optional<std::chrono::steady_clock::time_point> looked_up_at_;

  mutable Mutex mutex_;
  std::set<std::string> names_ GUARDED_BY(mutex_);  // in lower case, without port and final dot
};

}  // namespace quokka
