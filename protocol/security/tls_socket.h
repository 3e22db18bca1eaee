// The server's end of a TLS connection on a socket that does not block. The handshake happens
// within the first reads.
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

// One thread. Does not own the socket.
class TlsSocket {
 public:
  struct Moved {
    enum class Kind {
      moved,
      wants_read,
      wants_write,
      ended,
      failed
    };  // wants_...: the socket must be ready for it first
    Kind kind = Kind::moved;
    size_t bytes = 0;
  };

  TlsSocket(std::shared_ptr<const TlsContext> context, int fd);
  ~TlsSocket();
  TlsSocket(const TlsSocket&) = delete;
  TlsSocket& operator=(const TlsSocket&) = delete;

  Moved read(std::span<const iovec> into);
  // After wants_write the next call begins with the same bytes.
  Moved write(std::span<const iovec> from);
  // Bytes that were received already: the socket need not become readable for them.
  bool has_read_ahead() const;
  // The handshake is done.
  bool is_ready() const;
  // True if the kernel encrypts what is sent (kTLS). Only then may send_file() be called, which
  // copies nothing into this process.
  bool can_send_file() const;
  Moved send_file(int fd, int64_t position, size_t length);
  // Tells the peer that nothing more is sent.
  void end_writing();

  // The subject of the client's certificate, which may be empty. nullopt without a certificate.
  std::optional<DistinguishedName> peer_name() const;
  // Why the last operation failed, for a person.
  const std::string& problem() const { return problem_; }

 private:
  Moved judge(int result);
  Moved write_record(const void* bytes, size_t count);

  const std::shared_ptr<const TlsContext> context_;
  ssl_st* const tls_;
  std::vector<uint8_t> unsent_;  // what was given to OpenSSL and could not be sent
  std::string problem_;
};

}  // namespace quokka
