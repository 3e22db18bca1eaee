// One side of a TLS connection on a non-blocking socket. The handshake takes place in handshake(),
// or else during the first reads and writes.
#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "protocol/security/distinguished_name.h"
#include "protocol/security/tls_context.h"

struct ssl_st;

namespace quokka {

// One thread at a time uses this class. It does not own the socket.
class TlsSocket {
 public:
  struct Moved {
    // After wants_read or wants_write, the caller must wait until the socket is ready for that.
    enum class Kind { moved, wants_read, wants_write, ended, failed };
    Kind kind = Kind::moved;
    size_t bytes = 0;
  };

  // Creates the server's side.
  TlsSocket(std::shared_ptr<const TlsContext> context, int fd);
  // Creates the client's side, which verifies that the server's certificate is valid for `host`.
  // has_read_ahead() does not apply to it: bytes may be buffered whenever read() fills `into`.
  TlsSocket(std::shared_ptr<const TlsContext> context, int fd, const std::string& host);
  ~TlsSocket();
  TlsSocket(const TlsSocket&) = delete;
  TlsSocket& operator=(const TlsSocket&) = delete;

  // Continues the handshake as far as the socket allows. `moved` means that it is complete.
  Moved handshake();
  Moved read(std::span<const iovec> into);
  // After wants_write, the next call must begin with the same bytes.
  Moved write(std::span<const iovec> from);
  // Returns true if received bytes are buffered, so that read() need not wait for the socket.
  bool has_read_ahead() const;
  // Returns true once the handshake is complete.
  bool is_ready() const;
  // True if the kernel encrypts outgoing data (kTLS). Only then may the zero-copy send_file() be
  // called.
  bool can_send_file() const;
  Moved send_file(int fd, int64_t position, size_t length);
  // Notifies the peer that nothing more will be sent.
  void end_writing();

  // The subject of the client's certificate, which may be empty. nullopt without a certificate.
  std::optional<DistinguishedName> peer_name() const;
  // A readable description of why the last operation failed.
  const std::string& problem() const { return problem_; }

 private:
  Moved judge(int result);
  Moved write_record(const void* bytes, size_t count);

  const std::shared_ptr<const TlsContext> context_;
  ssl_st* const tls_;
  std::vector<uint8_t> unsent_;  // a record that was passed to OpenSSL but not sent yet
  std::string problem_;
};

}  // namespace quokka
