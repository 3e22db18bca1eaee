// The ACL of each znode, as Kafka's brokers set it with zookeeper.set.acl=true.
#pragma once

#include <string_view>

namespace quokka::znodes {

enum class ZnodeAccess {
  open,      // everybody may do everything
  readable,  // everybody may read, only the brokers' user may change
  secret,    // only the brokers' user may read and change
};

// `path` is relative to the chroot.
ZnodeAccess protected_access(std::string_view path);

}  // namespace quokka::znodes
