#include "coord/znodes/znode_access.h"

#include <gtest/gtest.h>

namespace quokka::znodes {
namespace {

TEST(ZnodeAccess, AsInKafkasZkData) {
  for (const char* path :
       {"/", "/brokers/ids/1", "/brokers/topics/orders", "/config", "/config/topics/orders",
        "/controller", "/kafka-acl/Topic/orders", "/delegation_token", "/consumers/billing"})
    EXPECT_EQ(protected_access(path), ZnodeAccess::readable) << path;
  for (const char* path : {"/config/users", "/config/users/alice", "/config/brokers/1",
                           "/delegation_token/tokens/some"})
    EXPECT_EQ(protected_access(path), ZnodeAccess::secret) << path;
  EXPECT_EQ(protected_access("/consumers"), ZnodeAccess::open);
}

}  // namespace
}  // namespace quokka::znodes
