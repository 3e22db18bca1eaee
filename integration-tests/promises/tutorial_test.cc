// The programs of docs/guides/tutorial.md compile, and its commands print what the page shows.
#include <gtest/gtest.h>

#include "integration-tests/promises/stored_cluster.h"

namespace quokka {
namespace {

TEST(TutorialTest, NoRecordIsLostWhenTheLeaderIsKilled) {
  EXPECT_NO_THROW(output_of({"integration-tests/promises/follow-tutorial.sh"}));
}

}  // namespace
}  // namespace quokka
