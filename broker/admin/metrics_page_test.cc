#include "broker/admin/metrics_page.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(MetricsPage, TheQueryChoosesTheNames) {
  Registry registry;
  registry.gauge("kafka_server_ReplicaManager", "LeaderCount").set(3);
  const std::string documented = "kafka_server_ReplicaManager_Value{name=\"LeaderCount\"} 3\n",
                    jmx = "\nkafka_server_replicamanager_leadercount 3\n";
  for (const char* query : {"", "names=", "debug=1"})
    EXPECT_NE(metrics_page(registry, query).body.find(documented), std::string::npos) << query;
  for (const char* query : {"names=jmx", "debug=1&names=jmx", "names=strimzi", "names=confluent"})
    EXPECT_NE(metrics_page(registry, query).body.find(jmx), std::string::npos) << query;
  EXPECT_NE(metrics_page(registry, "names=jmx").body.find("\nprocess_open_fds "),
            std::string::npos);
  EXPECT_EQ(metrics_page(registry, "names=cc").status, 400);
}

}  // namespace
}  // namespace quokka
