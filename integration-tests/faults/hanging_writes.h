// The test's side of preload/hanging_writes.cc.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>

#include "integration-tests/cluster/child.h"
#include "integration-tests/faults/preload_path.h"

namespace quokka {

// Blocks writes of the brokers that were started with variables(). All state is in files of the
// cluster's directory, so any instance for that directory will do, on any thread.
class HangingWrites {
 public:
  static constexpr const char* kPreload = "hanging_writes";

  explicit HangingWrites(const std::string& cluster_directory)
      : flag_(cluster_directory + "/hangs") {}

  Child::Variables variables() const {
    return {{"LD_PRELOAD", preload_path(kPreload)}, {"HANGING_WRITES", flag_}};
  }
  // Until end(), every pwrite or pwritev to a path that contains `path_part` blocks.
  void begin(const std::string& path_part) const {
    std::filesystem::remove(flag_ + ".blocked");
    std::ofstream(flag_) << path_part;
  }
  // Whether a write has blocked since the last begin().
  bool has_blocked() const { return std::filesystem::exists(flag_ + ".blocked"); }
  void end() const { std::filesystem::remove(flag_); }

 private:
  std::string flag_;
};

}  // namespace quokka
