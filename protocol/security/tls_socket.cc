#include "protocol/security/tls_socket.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "protocol/base/bytes.h"
#include "protocol/base/check.h"
#include "protocol/security/certificate_path.h"
#include "protocol/security/tls_client.h"

namespace quokka {
namespace {

constexpr size_t kRecordBytes = 16 << 10;

std::string explain(unsigned long error) {
  switch (ERR_GET_REASON(error)) {
    case SSL_R_HTTP_REQUEST:
      return "the client speaks HTTP without TLS";
    case SSL_R_WRONG_VERSION_NUMBER:
    case SSL_R_PACKET_LENGTH_TOO_LONG:
    case SSL_R_RECORD_LENGTH_MISMATCH:
      return "the client does not speak TLS; it needs security.protocol=SSL or SASL_SSL";
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the client showed no certificate, and ssl.client.auth is required. It has none, or "
             "none from a CA in this listener's truststore";
    case SSL_R_UNSUPPORTED_PROTOCOL:
      return "the client offers no version of TLS in ssl.enabled.protocols";
    case SSL_R_NO_SHARED_CIPHER:
      return "the client and ssl.cipher.suites have no cipher in common";
    case SSL_R_TLSV1_ALERT_UNKNOWN_CA:
    case SSL_R_SSLV3_ALERT_CERTIFICATE_UNKNOWN:
      return "the client does not trust the certificate of this broker; check its truststore";
    default:
      break;
  }
  const char* reason = ERR_reason_error_string(error);
  return reason == nullptr ? "SSL handshake failed" : reason;
}

// Returns the bytes from offset `place` of the concatenated parts to the end of the part that holds
// that offset. The result is empty at the end of all parts.
Bytes bytes_from(std::span<const iovec> parts, size_t place) {
  for (const iovec& part : parts) {
    if (place < part.iov_len)
      return {static_cast<const uint8_t*>(part.iov_base) + place, part.iov_len - place};
    place -= part.iov_len;
  }
  return {};
}

// While it lives, TCP sends only full packets. OpenSSL writes each record on its own, and each
// would otherwise pass through the network stack and wake the peer alone.
class CorkedSocket {
 public:
  explicit CorkedSocket(int fd) : fd_(fd) { set(1); }
  ~CorkedSocket() { set(0); }
  CorkedSocket(const CorkedSocket&) = delete;
  CorkedSocket& operator=(const CorkedSocket&) = delete;

 private:
  void set(int on) const { (void)::setsockopt(fd_, IPPROTO_TCP, TCP_CORK, &on, sizeof on); }
  const int fd_;
};

}  // namespace

TlsSocket::TlsSocket(std::shared_ptr<const TlsContext> context, int fd)
    : context_(std::move(context)), tls_(context_->new_session()) {
  SSL_set_fd(tls_, fd);
  SSL_set_accept_state(tls_);
}

TlsSocket::TlsSocket(std::shared_ptr<const TlsContext> context, int fd, const std::string& host)
    : context_(std::move(context)), tls_(new_client_session(*context_, host)) {
  SSL_set_fd(tls_, fd);
  SSL_set_connect_state(tls_);
  // Otherwise OpenSSL reads the header and the body of each record with a system call each.
  SSL_set_read_ahead(tls_, 1);
}

TlsSocket::~TlsSocket() { SSL_free(tls_); }

TlsSocket::Moved TlsSocket::judge(int result) {
  const int saved = errno;
  const int kind = SSL_get_error(tls_, result);
  if (kind == SSL_ERROR_WANT_READ) return {Moved::Kind::wants_read, 0};
  if (kind == SSL_ERROR_WANT_WRITE) return {Moved::Kind::wants_write, 0};
  if (kind == SSL_ERROR_ZERO_RETURN) return {Moved::Kind::ended, 0};
  problem_ = kind == SSL_ERROR_SYSCALL && ERR_peek_error() == 0
                 ? (saved == 0 ? "the connection was closed" : strerror(saved))
                 : explain(ERR_peek_error());
  if (SSL_is_server(tls_) == 0 && !is_ready())
    problem_ = explain_failed_handshake(tls_, problem_).message;
  else if (const long verified = SSL_get_verify_result(tls_); verified != X509_V_OK)
    problem_ += " (the client's certificate: " + explain_certificate_error(verified) + ")";
  ERR_clear_error();
  return {Moved::Kind::failed, 0};
}

TlsSocket::Moved TlsSocket::handshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(tls_);
  return result == 1 ? Moved{Moved::Kind::moved, 0} : judge(result);
}

TlsSocket::Moved TlsSocket::read(std::span<const iovec> into) {
  size_t total = 0;
  for (const iovec& part : into) {
    for (size_t filled = 0; filled < part.iov_len;) {
      ERR_clear_error();
      size_t got = 0;
      const int result = SSL_read_ex(tls_, static_cast<uint8_t*>(part.iov_base) + filled,
                                     part.iov_len - filled, &got);
      // Return the bytes read so far. The condition that stopped the read recurs on the next call.
      if (result != 1) return total > 0 ? Moved{Moved::Kind::moved, total} : judge(result);
      filled += got;
      total += got;
    }
  }
  return {Moved::Kind::moved, total};
}

TlsSocket::Moved TlsSocket::write_record(const void* bytes, size_t count) {
  ERR_clear_error();
  size_t put = 0;
  const int result = SSL_write_ex(tls_, bytes, count, &put);
  return result == 1 ? Moved{Moved::Kind::moved, put} : judge(result);
}

TlsSocket::Moved TlsSocket::write(std::span<const iovec> from) {
  // The record holds the bytes of `from` between `total` and `next`. Small parts are coalesced,
  // because each TLS record has a fixed overhead.
  std::vector<uint8_t> record = std::exchange(unsent_, {});
  size_t total = 0, next = record.size();
  std::optional<CorkedSocket> corked;
  if (!bytes_from(from, 2 * kRecordBytes).empty()) corked.emplace(SSL_get_fd(tls_));
  while (true) {
    if (const Bytes whole = bytes_from(from, next);
        record.empty() && whole.size() >= kRecordBytes) {
      // A full record is not copied, unless OpenSSL needs it again for a retry.
      const Moved moved = write_record(whole.data(), kRecordBytes);
      if (moved.kind != Moved::Kind::moved) {
        unsent_.assign(whole.data(), whole.data() + kRecordBytes);
        return total > 0 ? Moved{Moved::Kind::moved, total} : moved;
      }
      next = total += moved.bytes;
      continue;
    }
    while (record.size() < kRecordBytes) {
      const Bytes more = bytes_from(from, next);
      if (more.empty()) break;
      const Bytes taken = more.first(std::min(more.size(), kRecordBytes - record.size()));
      record.insert(record.end(), taken.begin(), taken.end());
      next += taken.size();
    }
    if (record.empty()) return {Moved::Kind::moved, total};
    const Moved moved = write_record(record.data(), record.size());
    if (moved.kind != Moved::Kind::moved) {
      unsent_ = std::move(record);
      return total > 0 ? Moved{Moved::Kind::moved, total} : moved;
    }
    total += moved.bytes;
    record.erase(record.begin(), record.begin() + static_cast<std::ptrdiff_t>(moved.bytes));
  }
}

bool TlsSocket::has_read_ahead() const { return SSL_pending(tls_) > 0; }

bool TlsSocket::is_ready() const { return SSL_is_init_finished(tls_) != 0; }

bool TlsSocket::can_send_file() const { return BIO_get_ktls_send(SSL_get_wbio(tls_)) != 0; }

TlsSocket::Moved TlsSocket::send_file(int fd, int64_t position, size_t length) {
  ERR_clear_error();
  const ossl_ssize_t sent = SSL_sendfile(tls_, fd, position, length, 0);
  if (sent > 0) return {Moved::Kind::moved, static_cast<size_t>(sent)};
  return sent == 0 ? Moved{Moved::Kind::ended, 0} : judge(static_cast<int>(sent));
}

void TlsSocket::end_writing() {
  if (is_ready()) SSL_shutdown(tls_);
  ERR_clear_error();
}

std::optional<DistinguishedName> TlsSocket::peer_name() const {
  const X509* certificate = SSL_get0_peer_certificate(tls_);
  return certificate == nullptr
             ? std::nullopt
             : std::optional(distinguished_name(X509_get_subject_name(certificate)));
}

}  // namespace quokka
