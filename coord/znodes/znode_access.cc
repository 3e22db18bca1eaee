#include "coord/znodes/znode_access.h"

#include <algorithm>
#include <array>

namespace quokka::znodes {
namespace {

// They hold passwords, or what can be computed back to one.
constexpr std::array<std::string_view, 3> kSecretRoots = {"/config/users", "/config/brokers",
                                                          "/delegation_token/tokens"};

}  // namespace

ZnodeAccess protected_access(std::string_view path) {
  // Consumers older than Kafka 0.9 keep their offsets below it themselves.
  if (path == "/consumers") return ZnodeAccess::open;
  const bool is_secret = std::any_of(kSecretRoots.begin(), kSecretRoots.end(),
                                     [&](std::string_view root) { return path.starts_with(root); });
  return is_secret ? ZnodeAccess::secret : ZnodeAccess::readable;
}

}  // namespace quokka::znodes
