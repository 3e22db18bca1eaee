// Decides which log directory gets a new partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace quokka {

struct DirectoryLoad {
  size_t partitions = 0;
  int64_t free_bytes = 0;
  int64_t total_bytes = 0;
};

// Returns the index of the directory with the fewest partitions, as in Kafka, and the first one in
// a tie. It passes over a directory that is much fuller than another one: the other has more than
// twice as many free bytes, and more than twice as large a share of its disk free. Either condition
// alone would misjudge disks of different sizes. `loads` must not be empty.
size_t least_loaded_directory(std::span<const DirectoryLoad> loads);

}  // namespace quokka
