// Simulates a broker crash at a chosen operation that modifies a MemoryDisk.
#pragma once

#include <gtest/gtest.h>

#include <initializer_list>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/disk/testing/memory_disk.h"

namespace quokka::testing {

// The kind of crash. With `power_lost_names_kept`, the disk keeps the latest directory entries, but
// only the fsynced content of files.
enum class Death { killed, power_lost, power_lost_names_kept };

class DiskDeath {
 public:
  // Makes the modifying operation number `operation`, counted from now, and all later operations
  // fail.
  DiskDeath(MemoryDisk& disk, size_t operation, Death death) : disk_(disk), death_(death) {
    disk.set_fault([this, operation](const MemoryDisk::Operation& each) {
      static const std::set<std::string_view> changes_nothing{"read", "open",          "exists",
                                                              "list", "forget_cached", "writeback"};
      if (changes_nothing.contains(each.name)) return dead_;
      if (!dead_ && names_.size() == operation) {
        dead_ = true;
        where_ = (death_ == Death::killed ? "killed at " : "power lost at ") +
                 std::string(each.name) + " of " + each.path;
      }
      if (!dead_) names_.emplace_back(each.name);
      return dead_;
    });
  }
  DiskDeath(const DiskDeath&) = delete;
  DiskDeath& operator=(const DiskDeath&) = delete;

  bool has_come() const { return dead_; }
  // Completes the crash and makes the disk usable for the next broker. power_lost_names_kept
  // preserves the entries of `directories`.
  void bury(std::initializer_list<const char*> directories) {
    disk_.set_fault(nullptr);
    if (death_ == Death::power_lost_names_kept) {
      for (const char* directory : directories) EXPECT_TRUE(disk_.sync_directory(directory).ok());
    }
    if (death_ == Death::killed)
      disk_.kill();
    else
      disk_.lose_power();
  }
  // The names of the modifying operations that succeeded before the crash.
  const std::vector<std::string>& names() const { return names_; }
  const std::string& where() const { return where_; }

 private:
  MemoryDisk& disk_;
  const Death death_;
  bool dead_ = false;
  std::vector<std::string> names_;
  std::string where_;
};

// Runs a test with a crash at operation 0, 1 and so on, until it finishes without crashing.
// `die_at` must return DiskDeath::names(). Returns the names of the operations that directly
// preceded a crash.
template <class DieAt>
std::set<std::string> die_at_each(Death death, DieAt die_at) {
  std::set<std::string> died_at;
  for (size_t operation = 0; operation < 2000; ++operation) {
    const std::vector<std::string> before = die_at(operation, death);
    if (::testing::Test::HasFailure() || before.size() < operation) return died_at;
    if (!before.empty()) died_at.insert(before.back());
  }
  ADD_FAILURE() << "it has no end";
  return died_at;
}

}  // namespace quokka::testing
