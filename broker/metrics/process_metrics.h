// The series that Prometheus' own client libraries give every process: memory, CPU, descriptors, start time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace quokka {

class MetricSink;

// Lines in Prometheus' text format, read from /proc/self now; what cannot be read is left out. `root` stands before /proc, for tests.
std::string render_process_metrics(const std::string& root = "");

// Reports the bytes that this process has read from disks and written to them, under Kafka's names, unless /proc/self/io cannot be read.
void collect_disk_bytes(MetricSink& sink, const std::string& root = "");

struct CpuAndMemory {
  double cpu_seconds = 0;     // since the start, user and system
  double resident_bytes = 0;  // 0 if it cannot be read
};
CpuAndMemory cpu_and_memory(const std::string& root = "");

// nullopt: cannot be read.
struct Descriptors {
  std::optional<int64_t> open;
  std::optional<int64_t> allowed;
};
Descriptors descriptors(const std::string& root = "");

}  // namespace quokka
