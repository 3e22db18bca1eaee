// Problems of a broker, its disks or the cluster as a whole. PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "coord/causes/problem.h"
#include "coord/view/cluster_view.h"

namespace quokka {

Problem explain_missing_controller();
Problem explain_lost_zookeeper(BrokerId broker);
// A broker is connected to ZooKeeper, but has not got its registration back.
Problem explain_lost_registration(BrokerId broker);
// A registered broker did not respond to another broker within `timeout`.
Problem explain_silence(BrokerId broker, Duration timeout, const Error& error);
// A client cannot connect to the advertised address of a broker.
Problem explain_unreachable(BrokerId broker, std::string_view host, int32_t port,
                            const Error& error);
// nullopt if the clock of `broker` is close enough to that of `reference`.
std::optional<Problem> compare_clocks(BrokerId broker, int64_t ahead_ms, BrokerId reference);

struct LogDirectoryFacts {
  BrokerId broker;
  std::string path;
  bool has_failed = false;
  int64_t total_bytes = -1;  // -1 if unknown
  int64_t usable_bytes = -1;
};
// nullopt unless the directory has failed or is nearly full.
std::optional<Problem> explain(const LogDirectoryFacts& facts);

// The result for a topic, group or client about which no broker reported a problem. A group is only
// reported as missing if `all_responded`, because any broker may be its coordinator.
Problem explain_no_findings(const Question& question, const ClusterView& view, bool all_responded);

}  // namespace quokka
