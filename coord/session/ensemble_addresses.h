// The numeric addresses of the servers in a connect string, kept up to date: an ensemble moves, and its names keep their old addresses for a while.
// The last good address of every name is kept, so that an outage of the name service changes nothing.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/client/host_port.h"
#include "protocol/client/name_resolver.h"

namespace quokka {

// Constructed on any thread, then used on the loop.
class EnsembleAddresses {
 public:
  // `changed` runs on the loop with all addresses, sorted, each once: first when one is known, later when they are others.
  EnsembleAddresses(Loop& loop, NameLookups& lookups, std::vector<HostPort> servers, Function<void(const std::vector<HostPort>&)> changed);
  ~EnsembleAddresses();
  EnsembleAddresses(const EnsembleAddresses&) = delete;
  EnsembleAddresses& operator=(const EnsembleAddresses&) = delete;

  // Looks the names up at once, and then again and again: every second while `often`, else every minute.
  void look(bool often);
  // Which names have no address, and why. Empty when all have one.
  std::string problem() const;

 private:
  struct Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quokka
