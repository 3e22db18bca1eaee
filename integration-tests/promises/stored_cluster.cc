#include "integration-tests/promises/stored_cluster.h"

#include <stdlib.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "protocol/base/properties.h"

namespace quokka {
namespace {

namespace fs = std::filesystem;

constexpr int kPatienceMs = 60'000;

BrokerKeys stored_keys(const std::string& directory, const LocalCluster& cluster, int sasl_port) {
  const Properties stored =
      parse_properties(text_of_file(directory + "/broker.properties")).value();
  BrokerKeys keys(stored.begin(), stored.end());
  keys["log.dirs"] = cluster.data_directory(1) + "," + cluster.data_directory(1) + "-2";
  keys["listeners"] = "PLAINTEXT://" + cluster.address(1) +
                      ",SASL_PLAINTEXT://127.0.0.1:" + std::to_string(sasl_port);
  if (fixture_format(directory) >= 3) {
    keys["remote.log.storage.system.enable"] = "true";
    keys["quokka.remote.storage.url"] = "file://" + cluster.directory() + "/remote";
  }
  return keys;
}

}  // namespace

std::vector<std::string> stored_clusters(const std::string& archive) {
  std::vector<std::string> found;
  std::error_code not_in_the_tree;
  for (const fs::directory_entry& entry :
       fs::recursive_directory_iterator("integration-tests/promises/testdata", not_in_the_tree))
    if (entry.path().filename() == archive) found.push_back(entry.path().parent_path().string());
  std::ranges::sort(found);
  return found;
}

int fixture_format(const std::string& directory) {
  const fs::path file = fs::path(directory).parent_path() / "format.txt";
  return fs::exists(file) ? std::stoi(text_of_file(file)) : 1;
}

std::unique_ptr<LocalCluster> unpack_cluster(const std::string& archive, ClusterOptions options) {
  options.start_brokers = false;
  options.has_own_zookeeper = true;
  options.before_start = [archive](const std::string& directory) {
    output_of({"/bin/tar", "-xzf", archive, "-C", directory});
  };
  return std::make_unique<LocalCluster>(options);
}

std::unique_ptr<LocalCluster> start_stored_cluster(const std::string& directory, int sasl_port) {
  ClusterOptions options;
  options.brokers = 1;
  options.keys = {{"offsets.retention.minutes", "2147483647"}};  // fixtures must not expire
  auto cluster = unpack_cluster(directory + "/servers.tar.gz", options);
  cluster->start_broker(1, fixture_format(directory) >= 2
                               ? stored_keys(directory, *cluster, sasl_port)
                               : BrokerKeys());
  cluster->wait_until_ready(1);
  return cluster;
}

std::string output_of(const std::vector<std::string>& command) {
  char file[] = "/tmp/quokka-output-XXXXXX";
  ::close(::mkstemp(file));
  Child child;
  child.start(command, file, {{"QUOKKA_BIN", program_directory()}});
  const int status = child.wait(kPatienceMs);
  const std::string output = child.output();
  fs::remove(file);
  if (status != 0)
    throw std::runtime_error(command[0] + " ends with status " + std::to_string(status) + ": " +
                             output);
  return output;
}

std::string program_directory() {
  if (const char* given = ::getenv("QUOKKA_BIN")) return given;
  fs::path at = fs::read_symlink("/proc/self/exe").parent_path();
  while (!fs::exists(at / "quokka-broker") && at != at.root_path()) at = at.parent_path();
  return at.string();
}

std::string text_of_file(const std::string& path) {
  std::ifstream file(path);
  if (!file) throw std::runtime_error("cannot read " + path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

}  // namespace quokka
