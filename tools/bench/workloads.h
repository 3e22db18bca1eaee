// What `quokka bench` can measure, by name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quokka {

struct BenchWorkload {
  enum class Kind { WRITE, READ, COLD_READ, END_TO_END, CONNECTIONS, GROUPS, LEADERS };

  std::string_view name;
  std::string_view purpose;
  Kind kind;
  std::string_view counted = {};  // what is counted and timed, if that is not records
  // What holds unless the command line says otherwise.
  int32_t connections = 6;
  int32_t in_flight = 5;
  int32_t record_bytes = 100;
  int32_t batch_bytes = 16384;
  int16_t acks = 1;
  int16_t replicas = 1;
  int32_t rate = 0;
  int32_t groups = 1;
};

inline constexpr std::string_view kDefaultWorkloads = "produce,fetch";

// nullptr if there is none.
const BenchWorkload* workload_named(std::string_view name);
std::vector<std::string_view> workload_names();
// Their names and purposes, for --help.
std::string workloads_text();

}  // namespace quokka
