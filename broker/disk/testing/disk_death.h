// For tests: a broker on a MemoryDisk dies at any one operation that changes the disk.
#pragma once

#include <gtest/gtest.h>

#include <initializer_list>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/disk/testing/memory_disk.h"

namespace quokka::testing {

// How a broker dies. With `power_lost_names_kept` the device has the latest names of directories,
// but only the synced content of files.
enum class Death { killed, power_lost, power_lost_names_kept };

class DiskDeath {
 public:
  // From the operation with this number on, counted from now, all fail.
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
  // The broker is dead now, and the disk works again for the next one. `directories` are those
  // whose names power_lost_names_kept keeps.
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
  // The operations up to the death, with the one that failed.
  const std::vector<std::string>& names() const { return names_; }
  const std::string& where() const { return where_; }

 private:
  MemoryDisk& disk_;
  const Death death_;
  bool dead_ = false;
  std::vector<std::string> names_;
  std::string where_;
};

// Runs a test that dies at operation 0, 1 and so on until it comes to its end alive. `die_at`
// returns DiskDeath::names(). Returns the names of all operations at which it died.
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
