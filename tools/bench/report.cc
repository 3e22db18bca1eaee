#include "tools/bench/report.h"

#include <unistd.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <utility>

namespace quokka {
namespace {

double seconds_of(Duration duration) { return static_cast<double>(duration.us) / 1e6; }
double per_second(int64_t count, Duration took) {
  return took.us == 0 ? 0 : static_cast<double>(count) / seconds_of(took);
}
double millis(const LoadResult& result, double share) {
  return static_cast<double>(result.latencies.percentile(share).us) / 1e3;
}
double seconds_per_gigabyte(Duration processor, const LoadResult& result) {
  return result.bytes == 0 ? 0 : seconds_of(processor) / (static_cast<double>(result.bytes) / 1e9);
}
double percent_of_a_cpu(Duration processor, const LoadResult& result) {
  return per_second(processor.us, result.took) / 1e4;
}
double broker_micros_per_request(const LoadResult& result) {
  return result.requests == 0 ? 0
                              : static_cast<double>(result.broker_processor.us) /
                                    static_cast<double>(result.requests);
}

}  // namespace

BenchReport::BenchReport(bool is_json, bool has_brokers)
    : is_json_(is_json), has_brokers_(has_brokers) {
  if (is_json) return;
  std::printf("%-21s %11s %8s %9s %9s %9s %9s%s\n", "workload", "records/s", "MB/s", "p50 ms",
              "p99 ms", "p99.9 ms", "max ms", has_brokers ? "  CPU s/GB  us/request" : "");
  std::fflush(stdout);
}

void BenchReport::add(const BenchWorkload& workload, const LoadResult& result) {
  const std::string line = json_of(workload, result);
  lines_ += line + "\n";
  curves_.push_back({std::string(workload.name), result.latencies});
  if (is_json_)
    std::cout << line << std::endl;
  else
    print_row(workload, result);
}

Status BenchReport::make_directory(const std::string& directory) {
  std::error_code failed;
  std::filesystem::create_directories(directory, failed);
  if (!failed && ::access(directory.c_str(), W_OK) != 0) failed = {errno, std::generic_category()};
  return failed ? invalid_request("--output " + directory + ": " + failed.message()) : Status();
}

Status BenchReport::write_files(const std::string& directory) const {
  const auto plot = latency_plot(curves_);
  for (const auto& [name, text] :
       {std::pair{"results.json", &lines_}, std::pair{"latencies.svg", &plot}}) {
    std::ofstream file(directory + "/" + name);
    file << *text << std::flush;
    if (!file) return invalid_request("--output " + directory + ": " + name + " cannot be written");
  }
  return {};
}

std::string BenchReport::json_of(const BenchWorkload& workload, const LoadResult& result) const {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  boost::json::object line{{"workload", workload.name},
                           {"records_per_second", per_second(result.records, result.took)},
                           {"requests_per_second", per_second(result.requests, result.took)},
                           {"megabytes_per_second", per_second(result.bytes, result.took) / 1e6},
                           {"p50_ms", millis(result, 0.5)},
                           {"p99_ms", millis(result, 0.99)},
                           {"p999_ms", millis(result, 0.999)},
                           {"max_ms", millis(result, 1)},
                           {"seconds", seconds_of(result.took)},
                           {"finished_at", std::chrono::duration<double>(now).count()},
                           {"client_processor_seconds_per_gigabyte",
                            seconds_per_gigabyte(result.own_processor, result)}};
  if (result.acknowledgements.count() > 0)
    line["produce_p99_ms"] = static_cast<double>(result.acknowledgements.percentile(0.99).us) / 1e3;
  if (result.polls > 0) line["polls_per_second"] = per_second(result.polls, result.took);
  line["client_processor_percent"] = percent_of_a_cpu(result.own_processor, result);
  if (has_brokers_) {
    line["processor_percent"] = percent_of_a_cpu(result.broker_processor, result);
    line["processor_seconds_per_gigabyte"] = seconds_per_gigabyte(result.broker_processor, result);
    line["processor_microseconds_per_request"] = broker_micros_per_request(result);
    if (result.records > 0)
      line["processor_microseconds_per_record"] =
          static_cast<double>(result.broker_processor.us) / static_cast<double>(result.records);
  }
  return boost::json::serialize(line);
}

void BenchReport::print_row(const BenchWorkload& workload, const LoadResult& result) const {
  std::printf("%-21s ", std::string(workload.name).c_str());
  if (!workload.counted.empty()) {
    std::printf("%lld %s in %.3f s", static_cast<long long>(result.requests),
                std::string(workload.counted).c_str(), seconds_of(result.took));
    if (result.latencies.count() > 0)
      std::printf(", p50 %.3f ms, p99 %.3f ms", millis(result, 0.5), millis(result, 0.99));
  } else {
    std::printf("%11.0f %8.1f %9.3f %9.3f %9.3f %9.3f", per_second(result.records, result.took),
                per_second(result.bytes, result.took) / 1e6, millis(result, 0.5),
                millis(result, 0.99), millis(result, 0.999), millis(result, 1));
    if (has_brokers_)
      std::printf("  %8.2f  %10.1f", seconds_per_gigabyte(result.broker_processor, result),
                  broker_micros_per_request(result));
  }
  std::printf("\n");
  std::fflush(stdout);
}

ProgressLine::ProgressLine() : is_shown_(::isatty(STDERR_FILENO) == 1) {}

ProgressLine::~ProgressLine() {
  if (is_shown_) std::fputs("\r\x1b[K", stderr);
}

std::function<void(const LoadResult&, Duration)> ProgressLine::of(std::string_view load) const {
  if (!is_shown_) return {};
  return [load](const LoadResult& so_far, Duration since_start) {
    std::fprintf(stderr, "\r%.*s: %.0f s, %.0f records/s, %.1f MB/s\x1b[K",
                 static_cast<int>(load.size()), load.data(), seconds_of(since_start),
                 per_second(so_far.records, since_start),
                 per_second(so_far.bytes, since_start) / 1e6);
  };
}

}  // namespace quokka
