// quokka-broker [--check] server.properties [--override key=value]...
#include <algorithm>
#include <atomic>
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
#include "broker/check/check_report.h"
#include "broker/check/start_check.h"
#include "broker/config/command_line.h"
#include "broker/config/config_reference.h"
#include "broker/runtime/zookeeper_access.h"
#include "protocol/base/crash_report.h"
#include "protocol/base/log.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/version.h"

namespace {

using namespace quokka;

int refuse(const std::string& why, int status) {
  std::fprintf(stderr, "quokka-broker: %s\n", why.c_str());
  return status;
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

void reread(Broker& broker, const CommandLine& command_line) {
  Result<Properties> file = reread_broker_config(command_line);
  if (!file) return log_error("{} was read again and cannot be used; nothing changes: {}", command_line.properties_path, file.error().message);
  broker.reread(*std::move(file));
}

// Returns the exit status.
int serve(LoadedConfig config, const ZookeeperSecurity& zookeeper, const CommandLine& command_line, const sigset_t& signals) {
  std::atomic<int> failure_status = 1;
  const ZookeeperAccess access(zookeeper, config.config);
  Broker broker(std::move(config));
  if (zookeeper.tls) broker.renew_certificates("connections to ZooKeeper", zookeeper.tls_settings, zookeeper.tls);
  broker.start(
      [&](const Status& status) {
        if (status) return;
        log_error("Fatal error during startup: the broker does not start: {}", status.error().message);
        if (is_config_error(status.code())) failure_status = command_line.config_error_status;
        kill(getpid(), SIGUSR1);
      },
      [](const std::string& why) {
        log_error("Shutting down after a fatal error: this broker cannot go on: {}", why);
        kill(getpid(), SIGUSR1);
      });
  int signal = 0;
  while (sigwait(&signals, &signal) == 0 && signal == SIGHUP) reread(broker, command_line);
  log_info("Shutting down: the broker is stopping");
  broker.stop();
  return signal == SIGUSR1 ? failure_status.load() : 0;
}

int run(const CommandLine& command_line, const sigset_t& signals) {
  const StartCheck check = check_start(command_line);
  if (check.config.has_errors()) {
    for (const ConfigProblem& each : check.config.problems())
      if (each.is_error()) refuse(each.message, 1);
    return command_line.config_error_status;
  }
  if (const Status status = open_log(check.environment.log); !status) return refuse(status.error().message, 1);
  if (const std::string& directory = check.environment.log.directory; !directory.empty()) copy_crash_reports_to(directory + "/server.log");
  log_info("Starting {}", version_text());
  if (!check.environment.ignored.empty())
    log_info("Ignoring environment variables that only have a meaning for Java: {}", check.environment.ignored);
  LoadedConfig config = check.config.loaded();
  for (const std::string& warning : config.remarks.warnings) log_warn("{}", warning);
  if (!config.remarks.not_acted_upon.empty())
    log_info("Ignoring config keys that make no difference to this broker: {}", joined(config.remarks.not_acted_upon, ", "));
  raise_descriptor_limit();
  const int status = serve(std::move(config), check.zookeeper, command_line, signals);
  log_info("Shut down completed: the broker has stopped");
  flush_log();
  return status;
}

int print_check(const CommandLine& command_line) {
  const CheckedConfig config = check_start(command_line).config;
  const std::string report = command_line.json ? check_report_json(config) : check_report(config, command_line.properties_path);
  std::fputs(report.c_str(), stdout);
  return config.has_errors() ? 1 : 0;
}

// By default glibc has eight heaps for each processor, and what the threads that load partitions free stays in theirs: with 10,000 partitions a
// quarter of the memory.
void share_heap() {
  const bool is_tuned = std::getenv("MALLOC_ARENA_MAX") != nullptr || std::getenv("GLIBC_TUNABLES") != nullptr;
  if (!is_tuned) mallopt(M_ARENA_MAX, static_cast<int>(std::max(2u, std::thread::hardware_concurrency())));
}

}  // namespace

int main(int argc, char** argv) {
  report_crashes("quokka-broker");
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const Result<CommandLine> command_line = parse_command_line(arguments);
  hide_secret_arguments({argv + 1, argv + argc});
  if (!command_line) return refuse(command_line.error().message, config_error_status_in(arguments));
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
  if (command_line->check) return print_check(*command_line);
  share_heap();
  const sigset_t signals = block_signals();
  return run(*command_line, signals);
}
