// Reads and writes the bytes of an accepted connection without blocking. There are two, for plain TCP and for TLS.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "protocol/base/function.h"
#include "protocol/security/distinguished_name.h"

namespace quokka {

struct IoResult {
  enum class Kind { moved, would_block, ended, failed };
  Kind kind = Kind::moved;
  size_t bytes = 0;  // moved: how many; at least one, except in a handshake
  int error = 0;     // failed: errno
};

// Owned by a Connection and used on its event loop only.
class Transport {
 public:
  virtual ~Transport() = default;  // closes

  // ended: the peer has closed its side and sends no more.
  virtual IoResult read(std::span<const iovec> into) = 0;
  // `more` says that the caller writes again at once.
  virtual IoResult write(std::span<const iovec> from, bool more) = 0;
  // Sends a part of a file without copying it. Only if can_send_file(). ended: the file ends before `position`.
  virtual IoResult send_file(int fd, int64_t position, size_t length) = 0;
  virtual bool can_send_file() const = 0;

  // Calls `ready` once when it is worth trying again, on the loop and never before the method returns. close() drops it. One wait of each kind at a
  // time.
  virtual void wait_readable(Task ready) = 0;
  virtual void wait_writable(Task ready) = 0;

  // True if the peer has sent FIN or RST, even if bytes before that have not been read.
  virtual bool peer_has_closed() const = 0;
  // Closes the sending side. Everything that was written still arrives.
  virtual void end_writing() = 0;
  virtual void close() = 0;
  // The local address to which the peer has connected.
  virtual std::string local_address() const = 0;
  // If this is true, handshake() must have returned `moved` before the first read or write.
  virtual bool has_handshake() const { return false; }
  // Continues the TLS handshake as far as the socket allows. After would_block, wait_readable() tells when to continue. Another thread may call it
  // while the loop leaves the transport alone.
  virtual IoResult handshake() { return {}; }
  // The name in the certificate that the peer has shown, known once something was read; nullopt without one.
  virtual std::optional<DistinguishedName> peer_name() const { return std::nullopt; }
  // Why the last operation failed; "" if errno tells.
  virtual std::string problem() const { return {}; }
};

// Makes a transport from a connected, non-blocking socket and takes over `fd`.
std::unique_ptr<Transport> make_plain_transport(class EventLoop& loop, int fd, bool is_v6);
std::unique_ptr<Transport> make_tls_transport(class EventLoop& loop, int fd, bool is_v6, std::shared_ptr<const class TlsContext> context);

}  // namespace quokka
