#include "broker/group/zookeeper_offsets.h"

#include <gtest/gtest.h>

#include <optional>

#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

TEST(ZookeeperOffsets, ACommitWhoseAnswerIsLostIsMade) {
  ManualLoop loop;
  FakeZookeeper server(loop);
  FakeSession zk(server, loop);
  loop.run_ready();
  server.put("/consumers/g/offsets/t/0", "5");
  for (const bool performed : {false, true}) {
    std::optional<ErrorCode> answer;
    commit_to_zookeeper(zk, "g", {"t", PartitionIndex(0)}, performed ? 7 : 6, [&](ErrorCode code) { answer = code; });
    while (zk.waiting() > 0) ASSERT_TRUE(loop.run_one());  // the znode is there
    zk.lose_writes(1, performed);
    loop.run_ready();
    EXPECT_EQ(answer, ErrorCode::NONE);
    EXPECT_EQ(server.data("/consumers/g/offsets/t/0"), performed ? "7" : "6");
  }
}

}  // namespace
}  // namespace quokka
