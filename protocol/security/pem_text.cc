#include "protocol/security/pem_text.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#include <algorithm>

#include "protocol/base/owned.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

constexpr std::string_view kPemBegin = "-----BEGIN ", kPemEnd = "-----END ", kPemDashes = "-----";
constexpr size_t kPemColumns = 64;

// The two characters \n stand for a line break in many environment variables.
std::string pem_body_in_lines(std::string_view body) {
  // The headers of OpenSSL's traditional encrypted keys depend on their line breaks.
  if (body.contains(':')) return std::string(trimmed(body)) + "\n";
  std::string lines;
  size_t column = 0;
  for (size_t i = 0; i < body.size(); ++i) {
    if (body.substr(i, 2) == "\\n" || body.substr(i, 2) == "\\r") {
      ++i;
    } else if (static_cast<unsigned char>(body[i]) > ' ' && body[i] != '\\') {
      lines += body[i];
      if (++column % kPemColumns == 0) lines += '\n';
    }
  }
  return column % kPemColumns == 0 ? lines : lines + "\n";
}

// Returns whether a # precedes the end of `text` on its line. Such a block is commented out.
bool ends_in_pem_comment(std::string_view text) {
  return trimmed(text.substr(text.rfind('\n') + 1)).starts_with('#');
}

// Rewrites the blocks as RFC 7468 lays them out, and drops the text between them.
std::string strict_pem(std::string_view content) {
  constexpr size_t kNone = std::string_view::npos;
  std::string strict;
  for (size_t begin = content.find(kPemBegin); begin != kNone; begin = content.find(kPemBegin)) {
    const bool is_comment = ends_in_pem_comment(content.substr(0, begin));
    content.remove_prefix(begin + kPemBegin.size());
    if (is_comment) continue;
    const size_t label_end = content.find(kPemDashes);
    if (label_end == kNone) break;
    const std::string label(content.substr(0, label_end));
    content.remove_prefix(label_end + kPemDashes.size());
    const size_t end = content.find(kPemEnd);
    if (end == kNone) break;
    strict.append(kPemBegin).append(label).append("-----\n");
    strict.append(pem_body_in_lines(content.substr(0, end)));
    strict.append(kPemEnd).append(label).append("-----\n");
    content.remove_prefix(end);
  }
  return strict;
}

Owned<BIO, BIO_free> pem_reader(const std::string& text) {
  return Owned<BIO, BIO_free>(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

int give_password(char* into, int size, int /*writing*/, void* password) {
  const auto& text = *static_cast<const std::string_view*>(password);
  if (text.size() > static_cast<size_t>(size)) return -1;
  std::ranges::copy(text, into);
  return static_cast<int>(text.size());
}

}  // namespace

bool is_pem(std::string_view content) { return content.contains(kPemBegin); }

std::vector<Certificate> certificates_in_pem(std::string_view content) {
  const std::string text = strict_pem(content);
  const auto reader = pem_reader(text);
  std::string_view no_password;  // Without a callback, OpenSSL would prompt on the terminal.
  std::vector<Certificate> certificates;
  while (X509* each = PEM_read_bio_X509(reader.get(), nullptr, &give_password, &no_password))
    certificates.emplace_back(each);
  ERR_clear_error();  // The end of the text is reported as an error.
  return certificates;
}

Result<PrivateKey> private_key_in_pem(std::string_view content, std::string_view password) {
  if (!content.contains("PRIVATE KEY-----")) return PrivateKey();
  load_legacy_ciphers();  // OpenSSL 1.0 encrypted PKCS8 keys with DES, which Java still reads.
  const std::string text = strict_pem(content);
  PrivateKey key(
      PEM_read_bio_PrivateKey(pem_reader(text).get(), nullptr, &give_password, &password));
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  if (key) return key;
  return invalid_config(std::string("the private key cannot be read (") +
                        (reason == nullptr ? "unknown format" : reason) +
                        "); is its password right?");
}

}  // namespace quokka
