// What other users of the machine can learn from the HTTP port and from the process list, and the
// warnings about it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "integration-tests/promises/stored_cluster.h"
#include "protocol/client/http_client.h"

namespace quokka {
namespace {

ClusterOptions authorizer_without_http_password() {
  ClusterOptions options;
  options.brokers = 1;
  options.keys = {{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
                  {"super.users", "User:ANONYMOUS"},
                  {"quokka.admin.password", ""},
                  {"quokka.admin.allowed.hosts", "first.test, second.test"}};
  return options;
}

bool serves_metrics_under(const LocalCluster& cluster, const std::string& host) {
  const std::string url = "http://" + cluster.admin_address(1) + "/metrics";
  return fetch_http({url, nullptr, Duration::seconds(30), {"Host: " + host}}).ok();
}

std::string findings_of_doctor(const LocalCluster& cluster) {
  Child doctor;
  const std::string output = cluster.directory() + "/doctor";
  std::filesystem::remove(output);
  doctor.start(
      {program_directory() + "/quokka-tools", "doctor", "--bootstrap-server", cluster.bootstrap()},
      output);
  doctor.wait(60'000);
  return doctor.output();
}

TEST(Exposure, TheHttpPortWarnsUntilItHasAPasswordThatPsDoesNotShow) {
  LocalCluster cluster(authorizer_without_http_password());
  EXPECT_TRUE(serves_metrics_under(cluster, "second.test:9644"));
  EXPECT_FALSE(serves_metrics_under(cluster, "third.test:9644"));
  EXPECT_THAT(cluster.broker(1).output(),
              testing::HasSubstr("WARN [broker] The HTTP port has no password"));
  EXPECT_THAT(findings_of_doctor(cluster), testing::HasSubstr("WARNING broker 1 (http-port-open)"));
  cluster.stop_broker(1);

  Child broker;
  broker.start(
      {program_directory() + "/quokka-broker", cluster.directory() + "/broker-1/server.properties",
       "--override-from-env", "quokka.admin.password=OF_THE_PORT", "--override",
       "password.encoder.secret=hunter2"},
      cluster.directory() + "/second-start", {{"OF_THE_PORT", "hunter2"}});
  ASSERT_TRUE(eventually(LocalCluster::ready_timeout_ms,
                         [&] { return cluster.is_ready(1) || !broker.runs(); }));
  ASSERT_TRUE(broker.runs()) << broker.output();
  EXPECT_FALSE(serves_metrics_under(cluster, "localhost"));
  EXPECT_THAT(findings_of_doctor(cluster),
              testing::AllOf(testing::HasSubstr("Brokers: 1"),
                             testing::Not(testing::HasSubstr("http-port-open"))));
  EXPECT_THAT(broker.output(), testing::Not(testing::ContainsRegex("hunter2|has no password")));
  EXPECT_EQ(text_of_file("/proc/" + std::to_string(broker.pid()) + "/cmdline").find("hunter2"),
            std::string::npos);
}

TEST(Exposure, ScriptsPassNoSecretsAsArguments) {
  char made[] = "/tmp/quokka-scripts-XXXXXX";
  const std::string home = ::mkdtemp(made), bin = home + "/bin", tls = home + "/tls.properties";
  std::filesystem::create_directory(bin);
  // The stand-ins print their arguments, and then Java's argument file.
  for (const char* program : {"/java", "/quokka-broker"}) {
    std::ofstream(bin + program)
        << "#!/bin/sh\necho \"$@\"\ncase $* in *@/dev/fd/9*) cat /dev/fd/9 ;; esac\n";
    std::filesystem::permissions(bin + program, std::filesystem::perms::owner_all);
  }
  std::ofstream(tls)
      << "zookeeper.ssl.client.enable=true\nzookeeper.ssl.keystore.password=hunter2 \"a\"\n";
  const auto run_with = [&](const std::string& variable, std::vector<std::string> command) {
    command.insert(command.begin(),
                   {"/usr/bin/env", "JAVA_HOME=" + home, "QUOKKA_CONTAINER_ROOT=" + home,
                    "PATH=" + bin + ":/usr/bin:/bin", variable});
    const std::string output = output_of(command);
    EXPECT_GT(output.find("hunter2"), output.find('\n')) << output;
    return output;
  };
  EXPECT_THAT(run_with("KAFKA_SSL_KEY_PASSWORD=hunter2", {"scripts/package/container-start.sh"}),
              testing::HasSubstr("--override-from-env ssl.key.password=KAFKA_SSL_KEY_PASSWORD"));
  EXPECT_THAT(
      run_with("KAFKA_OPTS=",
               {"scripts/zookeeper-shell.sh", "localhost:1", "-zk-tls-config-file", tls}),
      testing::AllOf(testing::HasSubstr("-Dzookeeper.client.secure=true"),
                     testing::HasSubstr(R"("-Dzookeeper.ssl.keyStore.password=hunter2 \"a\"")")));
  EXPECT_THAT(run_with("KAFKA_OPTS=-Da.password=hunter2",
                       {"scripts/zookeeper-server-start.sh", "config/zookeeper.properties"}),
              testing::HasSubstr("-Da.password=hunter2"));
  std::filesystem::remove_all(home);
}

}  // namespace
}  // namespace quokka
