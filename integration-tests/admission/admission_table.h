// Runs compare.py, the table of security configs and clients.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

// `arguments` choose the kind of broker.
inline void expect_recorded_admissions(const std::vector<std::string>& arguments) {
  constexpr int kTimeoutMs = 40 * 60'000;
  const LocalCluster cluster({.brokers = 0});
  const std::string address = cluster.zookeeper_connect();
  // Each row creates its own chroot.
  std::vector<std::string> command = {"/usr/bin/env", "python3",
                                      "-B",           "integration-tests/admission/compare.py",
                                      "--zookeeper",  address.substr(0, address.find('/'))};
  command.insert(command.end(), arguments.begin(), arguments.end());
  Child table;
  table.start(command, cluster.directory() + "/admission");
  EXPECT_EQ(table.wait(kTimeoutMs), 0) << table.output();
}

}  // namespace quokka
