// Resolves host names without blocking the caller, and without one slow name delaying others: every name is looked up on a thread of its own.
// Numeric addresses need no look-up.
//
// The process remembers the last good answer for each name. It serves when a look-up fails or takes longer than a second, so that an outage of
// the name service does not end connections between machines that know each other.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

// Numeric: "10.0.0.7", "::1", "fe80::1%eth0". Never empty.
using Addresses = std::vector<std::string>;

// Asks the system's resolver, and blocks until it responds.
Result<Addresses> look_up_host(const std::string& host);

// Look-ups under way and last good answers. Any thread.
class NameLookups {
 public:
  // Blocks.
  using Lookup = std::function<Result<Addresses>(const std::string& host)>;

  explicit NameLookups(Lookup lookup);
  // Those of the process, by getaddrinfo: /etc/hosts, DNS and whatever else this machine is set up to ask.
  static NameLookups& shared();

 private:
  friend class NameResolver;
  struct Core;
  std::shared_ptr<Core> core_;
};

// The resolver of one loop. Used on that loop's thread.
class NameResolver {
 public:
  using Done = Function<void(Result<Addresses>)>;

  // Both outlive this.
  explicit NameResolver(Loop& loop, NameLookups& lookups = NameLookups::shared());
  // Does not wait for look-ups; callbacks that have not run are destroyed. On the loop's thread, or when the loop does not run.
  ~NameResolver();
  NameResolver(const NameResolver&) = delete;
  NameResolver& operator=(const NameResolver&) = delete;

  // `done` runs on the loop, never inline. An error says why the name cannot be resolved.
  void resolve(const std::string& host, Done done);

 private:
  friend class NameLookups;
  struct Waiting;

  Loop& loop_;
  const std::shared_ptr<NameLookups::Core> lookups_;
  const std::shared_ptr<Waiting> waiting_;
};

}  // namespace quokka
