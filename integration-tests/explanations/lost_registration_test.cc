// Checks that `quokka explain` reports a broker whose id another process has registered.
#include "integration-tests/explanations/explained_cluster.h"
#include "integration-tests/faults/shell.h"

namespace quokka::lost_registration_test {
namespace {

class LostRegistrationTest : public ClusterFixture<LostRegistrationTest> {
 public:
  static ClusterOptions options() {
    ClusterOptions wanted;
    wanted.brokers = 2;
    return wanted;
  }
};

TEST_F(LostRegistrationTest, TheDisplacedBrokerReportsItAsTheBootstrapServer) {
  constexpr int kDuplicate = 3;
  const int displaced = 3 - znodes().controller();
  const std::string id = std::to_string(displaced);
  cluster().broker(displaced).pause();
  ASSERT_TRUE(eventually(client_timeout_ms, [&] { return !znodes().registration(displaced); }));
  cluster().start_broker(kDuplicate, {{"broker.id", id}});
  cluster().wait_until_ready(kDuplicate);
  cluster().broker(displaced).resume();

  const std::string explain = "timeout 60 '" + built_programs_directory() +
                              "/quokka-tools' explain --bootstrap-server " +
                              cluster().address(displaced);
  const auto is_reported = [&] {
    return shell(explain).output.contains("broker " + id + " (registration-lost)");
  };
  EXPECT_TRUE(eventually_slowly(client_timeout_ms, is_reported));

  cluster().stop_broker(kDuplicate);
  cluster().remove_broker(kDuplicate);
  cluster().wait_until_ready(displaced);
  EXPECT_FALSE(is_reported());
}

}  // namespace
}  // namespace quokka::lost_registration_test
