// Plain TCP connections over an epoll set of their own. A program that loads a broker on its own
// machine takes processor time from it, so these do what Asio's streams do with fewer system calls.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "protocol/client/stream.h"

namespace quokka {

class PolledStream;

// Used on one thread. Streams may be destroyed at any time, also by their own callbacks, but before
// this.
class PolledStreams {
 public:
  using OnConnected = Function<void(Result<std::unique_ptr<Stream>>)>;

  PolledStreams();
  ~PolledStreams();
  PolledStreams(const PolledStreams&) = delete;
  PolledStreams& operator=(const PolledStreams&) = delete;

  // `address` is numeric. `done` runs in wait(), at once if the attempt cannot even begin, or is
  // destroyed uncalled with this: the caller limits how long the kernel may try. Errors:
  // NETWORK_EXCEPTION with address and reason.
  void connect(const std::string& address, uint16_t port, OnConnected done);
  // Waits until something happens, at most until `end`, and runs the callbacks of all that
  // happened.
  void wait(MonoTime end);

 private:
  friend class PolledStream;
  struct Attempt {
    std::unique_ptr<PolledStream> stream;
    OnConnected done;
  };

  void finish_attempt(int descriptor);

  const int epoll_;
  std::map<int, Attempt> attempts_;     // by descriptor: connections that are being made
  std::vector<PolledStream*> streams_;  // by descriptor
  std::vector<int> written_, told_;  // descriptors of streams whose write has ended: those still to
                                     // be told, and those being told
};

}  // namespace quokka
