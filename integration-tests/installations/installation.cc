#include "integration-tests/installations/installation.h"

#include <arpa/inet.h>

#include <array>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "integration-tests/cluster/local_cluster.h"

namespace quokka {
namespace {

namespace fs = std::filesystem;

std::string directory_of_programs() {
  if (const char* given = ::getenv("QUOKKA_BIN")) return fs::absolute(given);
  return fs::read_symlink("/proc/self/exe").parent_path().parent_path().parent_path();
}

// Converts an address of /proc/net/tcp or tcp6, such as 0100007F:2384.
std::string socket_address(const std::string& text) {
  const size_t colon = text.find(':');
  const std::string port = std::to_string(std::stoul(text.substr(colon + 1), nullptr, 16));
  if (text.find_first_not_of('0') == colon) return "*:" + port;
  // The last word is an IPv4 address, also in its IPv6 form.
  const in_addr address{static_cast<in_addr_t>(std::stoul(text.substr(colon - 8, 8), nullptr, 16))};
  std::array<char, INET_ADDRSTRLEN> host{};
  ::inet_ntop(AF_INET, &address, host.data(), host.size());
  return std::string(host.data()) + ":" + port;
}

}  // namespace

std::string text_of_file_at(const std::string& path) {
  const std::ifstream file(path);
  if (!file) throw std::runtime_error("cannot read " + path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

Installation::Installation() : root_("/tmp/quokka-installation-XXXXXX") {
  if (::mkdtemp(root_.data()) == nullptr) throw std::runtime_error("cannot create " + root_);
  fs::create_directories(root_ + "/dev/shm");
  define("ROOT", root_);
  for (const char* name : {"PORT1", "PORT2", "PORT3", "PORT4", "ADMIN"})
    define(name, std::to_string(free_port()));
}

Installation::~Installation() {
  process_.kill();
  std::error_code ignored;
  fs::remove_all(root_, ignored);
}

std::string Installation::expand(std::string text) const {
  for (const auto& [name, value] : placeholders_) boost::replace_all(text, "@" + name + "@", value);
  return text;
}

void Installation::write(const std::string& path, const std::string& text) const {
  fs::create_directories(fs::path(root_ + path).parent_path());
  std::ofstream(root_ + path) << expand(text);
}

void Installation::copy(const std::string& source, const std::string& path) const {
  fs::create_directories(fs::path(root_ + path).parent_path());
  fs::copy_file(expand(source), root_ + path);
}

void Installation::lay_out_image() {
  if (run("", {"scripts/package/container/lay-out-image.sh", root_}) != 0)
    throw std::runtime_error(text_of_file_at(root_ + "/command.log"));
}

std::vector<std::string> Installation::command_line(const std::string& variables,
                                                    const std::vector<std::string>& command) const {
  const std::string programs = directory_of_programs();
  std::vector<std::string> words = {
      "/usr/bin/env", "-i", "QUOKKA_CONTAINER_ROOT=" + root_, "QUOKKA_BIN=" + programs,
      "PATH=" + root_ + "/usr/local/bin:" + programs + ":/usr/local/bin:/usr/bin:/bin"};
  std::istringstream lines(variables);
  for (std::string line; std::getline(lines, line);) {
    boost::trim(line);
    if (!line.empty()) words.push_back(expand(line));
  }
  for (const std::string& word : command) words.push_back(expand(word));
  return words;
}

void Installation::start(const std::string& variables, const std::vector<std::string>& command) {
  fs::remove(root_ + "/broker.log");
  process_.start(command_line(variables, command), root_ + "/broker.log");
}

int Installation::run(const std::string& variables, const std::vector<std::string>& command) {
  Child child;
  child.start(command_line(variables, command), root_ + "/command.log");
  return child.wait(LocalCluster::ready_timeout_ms);
}

void Installation::wait_until_ready() {
  const auto has_started = [this] { return process_.output().contains(" serves clients, "); };
  eventually(LocalCluster::ready_timeout_ms, [&] { return has_started() || !process_.runs(); });
  if (!has_started()) throw std::runtime_error("no broker started:\n" + process_.last_lines());
}

std::set<std::string> Installation::bound_addresses() const {
  const std::string directory = "/proc/" + std::to_string(process_.pid());
  std::set<std::string> descriptors;
  for (const fs::directory_entry& each : fs::directory_iterator(directory + "/fd")) {
    std::error_code closed;
    descriptors.insert(fs::read_symlink(each.path(), closed));
  }
  std::set<std::string> addresses;
  for (const char* table : {"/net/tcp", "/net/tcp6"}) {
    std::ifstream rows(directory + table);
    for (std::string row; std::getline(rows, row);) {
      std::istringstream words(row);
      std::array<std::string, 10> column;
      for (std::string& each : column) words >> each;
      const bool listens = column[3] == "0A";
      if (listens && descriptors.contains("socket:[" + column[9] + "]"))
        addresses.insert(socket_address(column[1]));
    }
  }
  return addresses;
}

}  // namespace quokka
