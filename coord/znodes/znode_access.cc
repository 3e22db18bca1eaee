#include "coord/znodes/znode_access.h"

#include <algorithm>
#include <array>

namespace quokka::znodes {
namespace {

// These subtrees hold passwords, data from which one can be recovered, or inter-broker requests.
constexpr std::array<std::string_view, 5> kSecretRoots = {
    "/config/users", "/config/brokers", "/delegation_token/tokens", "/cluster/quokka_links",
    "/cluster/quokka_relay"};

}  // namespace

ZnodeAccess protected_access(std::string_view path) {
  // Consumers older than Kafka 0.9 write their own offsets below this znode.
  if (path == "/consumers") return ZnodeAccess::open;
  const bool is_secret = std::any_of(kSecretRoots.begin(), kSecretRoots.end(),
                                     [&](std::string_view root) { return path.starts_with(root); });
  return is_secret ? ZnodeAccess::secret : ZnodeAccess::readable;
}

}  // namespace quokka::znodes
