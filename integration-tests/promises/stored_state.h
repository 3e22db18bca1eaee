// Checks that the dynamic configs, quotas, credentials, ACLs and the move between log directories
// in a fixture of format 2 are read back and are in force. make-fixture.py lists what it holds.
#pragma once

#include <string>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

// `cluster` is start_stored_cluster(fixture, sasl_port). Failures go to the current test. It
// appends records to the topic codecs and finishes the move.
void expect_stored_state_in_force(const std::string& fixture, const LocalCluster& cluster,
                                  int sasl_port);

}  // namespace quokka
