// Starts the current servers on data that an earlier release stored (testdata/<commit>/, written by
// make-fixture.py).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

// The directories with an archive of this name, relative to the tree.
std::vector<std::string> stored_clusters(const std::string& archive = "servers.tar.gz");
// The version of the layout of such a directory.
int fixture_format(const std::string& directory);

// Returns a cluster with the data of the archive, in which only ZooKeeper runs.
std::unique_ptr<LocalCluster> unpack_cluster(const std::string& archive, ClusterOptions options);

// A ZooKeeper server and a broker, both with the number 1, on a copy of such a directory. Returns
// when the broker is ready. From format 2 on, the broker has the log directories data and data-2,
// and a SASL_PLAINTEXT listener on `sasl_port` besides the plaintext one. From format 3 on, it
// has a remote store.
std::unique_ptr<LocalCluster> start_stored_cluster(const std::string& directory, int sasl_port);

// Runs a script or program and returns its output. QUOKKA_BIN is set to the programs under test.
// Throws if the exit status is not 0.
std::string output_of(const std::vector<std::string>& command);

// build/<variant> of this test, or QUOKKA_BIN.
std::string program_directory();

std::string text_of_file(const std::string& path);

}  // namespace quokka
