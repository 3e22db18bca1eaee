// Decides which addresses the C client is to try, and when it gets others.
//
// The C client needs this help. After a failure it skips one address, so that it never tries half of an even number of them, and does not pause
// between its attempts. And it waits two thirds of the session timeout for an address that does not answer: two of these in a row end the session.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "protocol/client/host_port.h"

namespace quokka {

class ServerRotation {
 public:
  // Numeric addresses, at least one.
  explicit ServerRotation(std::vector<HostPort> servers);

  // For the C client: an odd number of addresses; the first stands there twice if need be.
  std::vector<HostPort> list() const;

  // The next three are true if the C client must be given the list anew.

  bool on_servers(std::vector<HostPort> servers);
  // The C client has been waiting for `server`, as it writes it, for long enough: it is left out until all are as silent. One that
  // is alone gets all the time there is: it may only be slow.
  bool on_silence(std::string_view server);
  // A server answers: for the next search all are to be tried again.
  bool on_connected();

  size_t size() const { return servers_.size(); }

 private:
  std::vector<HostPort> servers_;
  std::vector<HostPort> silent_;  // never all of them
};

}  // namespace quokka
