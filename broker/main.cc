// quokka-broker server.properties [--override key=value]...
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <thread>
#include <vector>

#include <malloc.h>
#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "broker/broker.h"
#include "broker/config/broker_config.h"
#include "broker/config/command_line.h"
#include "broker/config/config_reference.h"
#include "broker/security/jaas_logins.h"
#include "broker/security/security_settings.h"
#include "broker/zookeeper_access.h"
#include "protocol/base/log.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/version.h"
#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace {

using namespace quokka;

int refuse(const std::string& why) {
  std::fprintf(stderr, "quokka-broker: %s\n", why.c_str());
  return 1;
}

// SIGTERM, SIGINT and SIGHUP are waited for by the main thread; a peer that hangs up must not kill the process.
sigset_t block_signals() {
  std::signal(SIGPIPE, SIG_IGN);
  sigset_t waited;
  sigemptyset(&waited);
  sigaddset(&waited, SIGTERM);
  sigaddset(&waited, SIGINT);
  sigaddset(&waited, SIGHUP);
  sigaddset(&waited, SIGUSR1);  // from ourselves: the broker does not start, or cannot go on
  pthread_sigmask(SIG_BLOCK, &waited, nullptr);
  return waited;
}

// Every segment and connection takes a descriptor: as many as this user may have.
void raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
  log_info("The limit of open files (ulimit -n) is {}", static_cast<uint64_t>(limit.rlim_cur));
}

Result<LoadedConfig> load(const CommandLine& command_line, const StartEnvironment& environment) {
  Result<LoadedConfig> config = load_broker_config(command_line.properties_path, command_line.overrides);
  if (!config) return config;
  // An empty password is none. DescribeConfigs would list it like any other, and `quokka doctor` would not warn.
  if (config->sources.effective("quokka.admin.password").value_or("").empty()) config->sources.fixed.erase("quokka.admin.password");
  if (const Status status = add_jaas_logins(environment.java_properties, config->sources); !status) return status.error();
  return config;
}

void reread(Broker& broker, const CommandLine& command_line, const StartEnvironment& environment) {
  Result<LoadedConfig> config = load(command_line, environment);
  if (!config) return log_error("{} was read again and cannot be used; nothing changes: {}", command_line.properties_path, config.error().message);
  broker.reread(std::move(config->sources.fixed));
}

int run(const CommandLine& command_line, const StartEnvironment& environment, const sigset_t& signals) {
  name_kerberos_configuration(environment.java_properties);
  set_jvm_properties(environment.java_properties);
  if (const Status status = check_jvm_options(environment.java_properties, JvmFeature::process); !status) return refuse(status.error().message);
  Result<LoadedConfig> config = load(command_line, environment);
  if (!config) return refuse(config.error().message);
  if (const Status status = check_security(config->sources, config->config); !status) return refuse(status.error().message);
  const ConfigSources& sources = config->sources;
  const Result<ZookeeperSecurity> zookeeper =
      security_of_zookeeper([&sources](const std::string& key) { return sources.fixed.contains(key) ? sources.effective(key) : std::nullopt; },
                            environment.java_properties);
  if (!zookeeper) return refuse(zookeeper.error().message);
  if (const Status status = open_log(environment.log); !status) return refuse(status.error().message);
  log_info("Starting {}", version_text());
  if (!environment.ignored.empty()) log_info("Ignoring environment variables that only have a meaning for Java: {}", environment.ignored);
  for (const std::string& warning : config->remarks.warnings) log_warn("{}", warning);
  if (!config->remarks.not_acted_upon.empty()) {
    std::string names;
    for (const std::string& key : config->remarks.not_acted_upon) names += (names.empty() ? "" : ", ") + key;
    log_info("These configuration keys are set but not acted upon yet: {}", names);
  }
  raise_descriptor_limit();

  bool failed = false;
  {
    const ZookeeperAccess access(*zookeeper, config->config);
    Broker broker(*std::move(config));
    if (zookeeper->tls) broker.renew_certificates("connections to ZooKeeper", zookeeper->tls_settings, zookeeper->tls);
    broker.start(
        [](const Status& status) {
          if (status) return;
          log_error("Fatal error during startup: the broker does not start: {}", status.error().message);
          kill(getpid(), SIGUSR1);
        },
        [](const std::string& why) {
          log_error("Shutting down after a fatal error: this broker cannot go on: {}", why);
          kill(getpid(), SIGUSR1);
        });
    int signal = 0;
    while (sigwait(&signals, &signal) == 0 && signal == SIGHUP) reread(broker, command_line, environment);
    failed = signal == SIGUSR1;
    log_info("Shutting down: the broker is stopping");
    broker.stop();
  }
  log_info("Shut down completed: the broker has stopped");
  flush_log();
  return failed ? 1 : 0;
}

// By default glibc has eight heaps for each processor, and what the threads that load partitions free stays in theirs: with 10,000 partitions a
// quarter of the memory.
void share_heap() {
  const bool is_tuned = std::getenv("MALLOC_ARENA_MAX") != nullptr || std::getenv("GLIBC_TUNABLES") != nullptr;
  if (!is_tuned) mallopt(M_ARENA_MAX, static_cast<int>(std::max(2u, std::thread::hardware_concurrency())));
}

}  // namespace

int main(int argc, char** argv) {
  const Result<CommandLine> command_line = parse_command_line({argv + 1, argv + argc});
  hide_secret_arguments({argv + 1, argv + argc});
  if (!command_line) return refuse(command_line.error().message);
  if (command_line->help) {
    std::puts(command_line_help().c_str());
    return 0;
  }
  if (command_line->version) {
    std::printf("quokka-broker, speaks the protocol of Apache Kafka 3.9 (%s)\n", version_text().c_str());
    return 0;
  }
  if (command_line->config_reference) {
    std::fputs(config_reference().c_str(), stdout);
    return 0;
  }
  const Result<StartEnvironment> environment = read_environment([](const char* name) -> const char* { return std::getenv(name); });
  if (!environment) return refuse(environment.error().message);
  share_heap();
  const sigset_t signals = block_signals();
  return run(*command_line, *environment, signals);
}
