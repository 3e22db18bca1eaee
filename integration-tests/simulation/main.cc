// simulate FIRST-LAST [--trace] [--only FAULT] [--seconds N]: runs seeds in two processes, says nothing of those that hold, and sums up at the end. A seed that
// does not hold ends it with the command that plays it again. With --links, each seed simulates linked clusters, in one process.
// With --restores, each seed restores ZooKeeper from a backup, also in one process, and with --cuts it draws graphs of network cuts.
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <string>
#include <vector>

#include "integration-tests/simulation/cut_world.h"
#include "integration-tests/simulation/link/link_world.h"
#include "integration-tests/simulation/link/site_world.h"
#include "integration-tests/simulation/restore/restore_world.h"
#include "integration-tests/simulation/world.h"
#include "protocol/base/log.h"

namespace {

using namespace quokka;
using namespace quokka::simulation;

constexpr int kProcesses = 2;

// What one process tells about one seed, as it goes through the pipe.
struct Told {
  uint64_t seed, events, fingerprint, simulated_us, acknowledged, acknowledged_unpromised, lost_unpromised, resent, late_requests, leader_epochs,
      transactions_committed, transactions_aborted, transactions_unknown, group_generations, group_commits, balancer_moves,
      failure_reports, deposed_controllers;
  std::array<uint64_t, kFaults> faults;
  QueueChecker::Counts queue;
  std::array<char, 600> violation;
};

Told told_of(const RunReport& report) {
  Told told{report.seed,    report.events,       report.fingerprint, static_cast<uint64_t>(report.simulated.us), report.acknowledged,
            report.acknowledged_unpromised, report.lost_unpromised, report.resent, report.late_requests, static_cast<uint64_t>(report.leader_epochs),
            report.transactions_committed, report.transactions_aborted, report.transactions_unknown, report.group_generations, report.group_commits, report.balancer_moves,
            report.failure_reports, report.deposed_controllers, report.faults, report.queue, {}};
  const std::string violation = report.violation.value_or("");
  std::strncpy(told.violation.data(), violation.c_str(), told.violation.size() - 1);
  return told;
}

struct Options {
  uint64_t first = 1, last = 1;
  RunSettings run;
  bool each = false;  // a line for every seed
  bool links = false;
  bool restores = false;
  bool cuts = false;
};

int usage() {
  std::fputs("usage: simulate FIRST-LAST [--trace] [--each] [--only FAULT] [--seconds N]\n       simulate FIRST-LAST --links|--restores|--cuts [--trace] [--each]\n", stderr);
  return 2;
}

bool read_options(int argc, char** argv, Options& options) {
  if (argc < 2 || std::sscanf(argv[1], "%" SCNu64 "-%" SCNu64, &options.first, &options.last) != 2) return false;
  for (int i = 2; i < argc; ++i) {
    const std::string word = argv[i];
    if (word == "--trace") {
      options.run.trace = true;
    } else if (word == "--links") {
      options.links = true;
    } else if (word == "--restores") {
      options.restores = true;
    } else if (word == "--cuts") {
      options.cuts = true;
    } else if (word == "--each") {
      options.each = true;
    } else if (word == "--seconds" && i + 1 < argc) {
      options.run.disturbed = Duration::seconds(std::atoll(argv[++i]));
    } else if (word == "--only" && i + 1 < argc) {
      ++i;
      for (size_t fault = 0; fault < kFaults; ++fault) {
        if (name(static_cast<Fault>(fault)) == std::string(argv[i])) options.run.only = static_cast<Fault>(fault);
      }
      if (!options.run.only) return false;
    } else {
      return false;
    }
  }
  if (options.links + options.restores + options.cuts > 1) return false;
  return !(options.links || options.restores || options.cuts) || (!options.run.only && options.run.disturbed == RunSettings().disturbed);
}

void run_share(const Options& options, uint64_t from, uint64_t step, int to) {
  for (uint64_t seed = from; seed <= options.last; seed += step) {
    RunSettings settings = options.run;
    settings.seed = seed;
    const Told told = told_of(run_seed(settings));
    if (write(to, &told, sizeof told) != sizeof told) return;
  }
}

void print(const Told& told) {
  std::printf("seed %" PRIu64 ": fingerprint %016" PRIx64 ", %" PRIu64 " events, %.0f s, %" PRIu64 " records acknowledged%s%s\n", told.seed, told.fingerprint,
              told.events, static_cast<double>(told.simulated_us) / 1e6, told.acknowledged, told.violation[0] != 0 ? ", " : "", told.violation.data());
}

int sum_up(const Options& options, int from) {
  Told sum{};
  uint64_t seeds = 0;
  std::map<uint64_t, std::string> violations;
  std::array<uint64_t, kProcesses> finished{};
  Told told;
  while (read(from, &told, sizeof told) == sizeof told) {
    ++seeds;
    ++finished[(told.seed - options.first) % kProcesses];
    if (options.each || told.violation[0] != 0) print(told);
    if (told.violation[0] != 0) {
      violations[told.seed] = told.violation.data();
      std::printf("  again: make simulation SEEDS=%" PRIu64 "-%" PRIu64 " TRACE=1%s%s%s%" PRId64 "\n", told.seed, told.seed, options.run.only ? " ONLY=" : "",
                  options.run.only ? name(*options.run.only) : "", " DISTURBED=", options.run.disturbed.us / 1000000);
    }
    std::fflush(stdout);
    sum.events += told.events;
    sum.simulated_us += told.simulated_us;
    sum.acknowledged += told.acknowledged;
    sum.acknowledged_unpromised += told.acknowledged_unpromised;
    sum.lost_unpromised += told.lost_unpromised;
    sum.resent += told.resent;
    sum.late_requests += told.late_requests;
    sum.leader_epochs += told.leader_epochs;
    sum.transactions_committed += told.transactions_committed;
    sum.transactions_aborted += told.transactions_aborted;
    sum.transactions_unknown += told.transactions_unknown;
    sum.group_generations += told.group_generations;
    sum.group_commits += told.group_commits;
    sum.balancer_moves += told.balancer_moves;
    sum.failure_reports += told.failure_reports;
    sum.deposed_controllers += told.deposed_controllers;
    sum.queue += told.queue;
    for (size_t i = 0; i < kFaults; ++i) sum.faults[i] += told.faults[i];
  }
  std::printf("%" PRIu64 " seeds, %zu violated; %.1f simulated hours, %" PRIu64 " events\n", seeds, violations.size(),
              static_cast<double>(sum.simulated_us) / 3.6e9, sum.events);
  std::printf("records acknowledged: %" PRIu64 " with acks=all, %" PRIu64 " with acks=1 of which %" PRIu64 " are gone; batches sent again %" PRIu64
              ", late requests %" PRIu64 ", leader epochs %" PRIu64 "\n",
              sum.acknowledged, sum.acknowledged_unpromised, sum.lost_unpromised, sum.resent, sum.late_requests, sum.leader_epochs);
  std::printf("balancer: %" PRIu64 " moves\n", sum.balancer_moves);
  std::printf("failover: %" PRIu64 " failure reports, %" PRIu64 " controllers deposed\n", sum.failure_reports, sum.deposed_controllers);
  std::printf("transactions: %" PRIu64 " committed, %" PRIu64 " aborted, %" PRIu64 " whose end was not told\n", sum.transactions_committed,
              sum.transactions_aborted, sum.transactions_unknown);
  std::printf("groups: %" PRIu64 " generations, %" PRIu64 " offsets committed\n", sum.group_generations, sum.group_commits);
  std::printf("queues: %s\n", sum.queue.str().c_str());
  std::printf("faults:");
  for (size_t i = 0; i < kFaults; ++i) std::printf(" %s %" PRIu64, name(static_cast<Fault>(i)), sum.faults[i]);
  std::printf("\n");
  for (size_t process = 0; process < kProcesses; ++process) {
    const uint64_t next = options.first + process + finished[process] * kProcesses;
    if (next <= options.last) std::printf("Seed %" PRIu64 " crashed its process, whose later seeds were not run.\n", next);
  }
  return violations.empty() && seeds == options.last - options.first + 1 ? 0 : 1;
}

// `variable` selects the same kind of run in the Makefile.
template <class Run>
int run_in_one_process(const Options& options, const char* variable, Run run) {
  decltype(run(options.first).counts) sum;
  uint64_t violated = 0;
  for (uint64_t seed = options.first; seed <= options.last; ++seed) {
    const auto report = run(seed);
    sum += report.counts;
    if (options.each || report.violation)
      std::printf("seed %" PRIu64 ": fingerprint %016" PRIx64 ", %" PRIu64 " events, %.0f s%s%s\n", seed, report.fingerprint, report.events,
                  static_cast<double>(report.simulated.us) / 1e6, report.violation ? ", " : "", report.violation.value_or("").c_str());
    if (report.violation) {
      ++violated;
      std::printf("  again: make simulation %s=1 SEEDS=%" PRIu64 "-%" PRIu64 " TRACE=1\n", variable, seed, seed);
    }
    std::fflush(stdout);
  }
  std::printf("%" PRIu64 " seeds, %" PRIu64 " violated\n%s\n", options.last - options.first + 1, violated, sum.str().c_str());
  return violated == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  Options options;
  if (!read_options(argc, argv, options)) return usage();
  set_log_level(options.run.trace ? LogLevel::info : LogLevel::off);
  const bool trace = options.run.trace;
  if (options.links)
    return run_in_one_process(options, "LINKS", [trace](uint64_t seed) {
      if (seed % 25 != 0) return run_site_seed(seed, trace);
      return run_link_seed({.seed = seed, .trace = trace, .restores = seed % 7 == 0});
    });
  if (options.restores) return run_in_one_process(options, "RESTORES", [trace](uint64_t seed) { return run_restore_seed({.seed = seed, .trace = trace}); });
  if (options.cuts) return run_in_one_process(options, "CUTS", [trace](uint64_t seed) { return run_cut_seed(seed, trace); });
  int ends[2];
  if (pipe(ends) != 0) return 1;
  std::vector<pid_t> children;
  for (uint64_t i = 0; i < kProcesses && options.first + i <= options.last; ++i) {
    const pid_t child = fork();
    if (child == 0) {
      close(ends[0]);
      run_share(options, options.first + i, kProcesses, ends[1]);
      std::fflush(stdout);
      std::_Exit(0);
    }
    children.push_back(child);
  }
  close(ends[1]);
  const int result = sum_up(options, ends[0]);
  for (const pid_t child : children) waitpid(child, nullptr, 0);
  return result;
}
