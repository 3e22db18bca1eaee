#include "broker/metrics/process_metrics.h"

#include <dirent.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <optional>
#include <sstream>
#include <utility>

#include "broker/metrics/registry.h"
#include "protocol/base/version.h"

namespace quokka {
namespace {

// Seconds since 1970 at which this program was started, from field 22 of /proc/self/stat and the boot time.
std::optional<double> start_seconds(const std::string& root) {
  std::ifstream stat(root + "/proc/self/stat");
  std::string text((std::istreambuf_iterator<char>(stat)), std::istreambuf_iterator<char>());
  size_t after_name = text.rfind(')');
  if (after_name == std::string::npos) return std::nullopt;
  std::istringstream fields(text.substr(after_name + 1));
  std::string field;
  for (int i = 3; i <= 22; ++i)
    if (!(fields >> field)) return std::nullopt;
  struct timespec boot {};
  if (clock_gettime(CLOCK_BOOTTIME, &boot) != 0) return std::nullopt;
  auto wall = std::chrono::duration<double>(std::chrono::system_clock::now().time_since_epoch()).count();
  double up = static_cast<double>(boot.tv_sec) + static_cast<double>(boot.tv_nsec) / 1e9;
  return wall - up + std::strtod(field.c_str(), nullptr) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

// Of /proc/self/statm: virtual and resident.
std::pair<std::optional<double>, std::optional<double>> memory_bytes(const std::string& root) {
  std::ifstream statm(root + "/proc/self/statm");
  double virtual_pages = 0, resident_pages = 0;
  if (!(statm >> virtual_pages >> resident_pages)) return {};
  const auto page = static_cast<double>(sysconf(_SC_PAGESIZE));
  return {virtual_pages * page, resident_pages * page};
}

double cpu_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& t) { return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6; };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

}  // namespace

CpuAndMemory cpu_and_memory(const std::string& root) { return {cpu_seconds(), memory_bytes(root).second.value_or(0)}; }

Descriptors descriptors(const std::string& root) {
  Descriptors found;
  rlimit files{};
  constexpr rlim_t kLargest = INT64_MAX;  // instead of RLIM_INFINITY
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) found.allowed = static_cast<int64_t>(std::min(files.rlim_cur, kLargest));
  DIR* folder = opendir((root + "/proc/self/fd").c_str());
  // The count must not disappear when it reaches the limit.
  if (folder == nullptr && errno == EMFILE) found.open = found.allowed;
  if (folder == nullptr) return found;
  int64_t count = 0;
  while (dirent* entry = readdir(folder))
    if (entry->d_name[0] != '.') ++count;
  closedir(folder);
  found.open = std::max<int64_t>(0, count - 1);  // not the one that lists them
  return found;
}

void collect_disk_bytes(MetricSink& sink, const std::string& root) {
  std::ifstream io(root + "/proc/self/io");
  std::string key;
  double bytes = 0;
  while (io >> key >> bytes) {
    if (key == "read_bytes:") sink.gauge("kafka_server_KafkaServer", "linux-disk-read-bytes", {}, bytes);
    if (key == "write_bytes:") sink.gauge("kafka_server_KafkaServer", "linux-disk-write-bytes", {}, bytes);
  }
}

std::string render_process_metrics(const std::string& root) {
  std::ostringstream out;
  out.precision(15);
  auto line = [&out](const char* name, const char* type, std::optional<double> value, const char* help) {
    if (value) out << "# HELP " << name << ' ' << help << ".\n# TYPE " << name << ' ' << type << '\n' << name << ' ' << *value << '\n';
  };
  const Descriptors files = descriptors(root);
  const auto [virtual_bytes, resident_bytes] = memory_bytes(root);
  line("process_cpu_seconds_total", "counter", cpu_seconds(), "CPU time of this process, user and system");
  line("process_resident_memory_bytes", "gauge", resident_bytes, "Memory of this process that lies in RAM");
  line("process_virtual_memory_bytes", "gauge", virtual_bytes, "Address space of this process");
  line("process_open_fds", "gauge", files.open, "Open file descriptors");
  line("process_max_fds", "gauge", files.allowed, "File descriptors that may be open");
  line("process_start_time_seconds", "gauge", start_seconds(root), "When this process started, in seconds since 1970");
  out << "# HELP quokka_build_info The version and commit of this broker.\n"
      << "# TYPE quokka_build_info gauge\n"
      << "quokka_build_info{version=\"" << kVersion << "\",commit=\"" << kCommit << "\"} 1\n";
  return out.str();
}

}  // namespace quokka
