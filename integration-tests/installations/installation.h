// One broker as an image or an installer sets it up, without Docker.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"

namespace quokka {

// A temporary directory that stands for the file system of a container or a machine, and the
// broker that runs in it. A test owns it and calls it from one thread. Failures throw.
//
// Every text may have these placeholders: @ROOT@ is the directory, @PORT1@ to @PORT4@ and @ADMIN@
// are free ports, and define() adds others.
class Installation {
 public:
  Installation();
  ~Installation();
  Installation(const Installation&) = delete;
  Installation& operator=(const Installation&) = delete;

  void define(const std::string& name, const std::string& value) { placeholders_[name] = value; }
  std::string expand(std::string text) const;

  // Paths begin with a slash, and are below the directory.
  void write(const std::string& path, const std::string& text) const;
  void copy(const std::string& source, const std::string& path) const;
  // Creates the paths of the container image.
  void lay_out_image();

  // Returns at once. `variables` has one NAME=value on each line, and the process gets no others
  // than these, PATH and those that name the directory and the programs.
  void start(const std::string& variables, const std::vector<std::string>& command);
  // Runs another command in the same way, and returns its exit status.
  int run(const std::string& variables, const std::vector<std::string>& command);
  // Waits for the summary in the log of a broker that has started.
  void wait_until_ready();
  Child& process() { return process_; }

  // The addresses at which the process listens, as host:port. "*" stands for all interfaces.
  std::set<std::string> bound_addresses() const;

 private:
  std::vector<std::string> command_line(const std::string& variables,
                                        const std::vector<std::string>& command) const;

  std::string root_;
  std::map<std::string, std::string> placeholders_;
  Child process_;
};

std::string text_of_file_at(const std::string& path);

}  // namespace quokka
