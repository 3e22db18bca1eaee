#include "protocol/security/trust_store.h"

#include <openssl/err.h>

#include <string>

#include "protocol/security/java_key_store.h"
#include "protocol/security/pem_text.h"
#include "protocol/security/pkcs12_store.h"

namespace quokka {

Result<std::vector<Certificate>> read_trust_store(std::string_view content,
                                                  std::string_view password, bool may_be_empty) {
  if (content.size() > kStoreBytesMax) return invalid_config("it has more than 64 MiB");
  Result<std::vector<Certificate>> trusted = std::vector<Certificate>();
  if (is_java_key_store(content))
    trusted = read_java_trust_store(content, password);
  else if (is_pem(content))
    trusted = certificates_in_pem(content);
  else
    trusted = read_pkcs12_trust_store(content, std::string(password), may_be_empty);
  ERR_clear_error();
  if (trusted && trusted->empty() && !may_be_empty)
    return invalid_config("there is no certificate in it");
  return trusted;
}

}  // namespace quokka
