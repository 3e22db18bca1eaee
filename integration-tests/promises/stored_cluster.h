// What a release left on disk (testdata/<commit>/, written by make-fixture.py), and today's servers
// on it.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {

// The directories with a servers.tar.gz, relative to the tree.
std::vector<std::string> stored_clusters();
// The version of the layout of such a directory.
int fixture_format(const std::string& directory);

// A ZooKeeper server and a broker, both with the number 1, on a copy of such a directory. Returns
// when the broker is ready. From format 2 on, the broker has the log directories data and data-2,
// and a SASL_PLAINTEXT listener on `sasl_port` besides the plaintext one.
std::unique_ptr<LocalCluster> start_stored_cluster(const std::string& directory, int sasl_port);

// What a script of the tree or another program prints, with QUOKKA_BIN naming the programs under
// test. Throws if its exit status is not 0.
std::string output_of(const std::vector<std::string>& command);

// build/<variant> of this test, or QUOKKA_BIN.
std::string program_directory();

std::string text_of_file(const std::string& path);

}  // namespace quokka
