#include "tools/bench/load_run.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "tools/bench/cpu_time.h"
#include "tools/cli/interruption.h"

namespace quokka {
namespace {

constexpr Duration kProgressInterval = Duration::millis(250);

Result<Duration> own_processor_time() { return processor_time({static_cast<int32_t>(::getpid())}); }

}  // namespace

Error wrong_offset(const LedPartition& partition, Offset expected, Offset came) {
  return {ErrorCode::UNKNOWN_SERVER_ERROR, "partition " + std::to_string(partition.index.value) +
                                               ": offset " + std::to_string(expected.value) +
                                               " was expected, " + std::to_string(came.value) +
                                               " came. Does another program write to the topic?"};
}

Error refused_partition(const LedPartition& partition, ErrorCode code) {
  return {code,
          "partition " + std::to_string(partition.index.value) + ": " + std::string(name(code))};
}

Result<std::vector<LedPartition>> LoadRun::partitions() const {
  Result<TopicLeaders> leaders =
      find_leaders(settings_.client, settings_.topic, static_cast<size_t>(settings_.connections),
                   settings_.client.api_timeout);
  if (!leaders) return leaders.error();
  return std::move(leaders->partitions);
}

Status LoadRun::begin() {
  const Result<Duration> brokers = processor_time(settings_.broker_pids),
                         own = own_processor_time();
  if (!brokers) return brokers.error();
  if (!own) return own.error();
  broker_processor_ = *brokers;
  own_processor_ = *own;
  began_ = answered_ = loop_.now();
  progress_due_ = began_ + kProgressInterval;
  return {};
}

Status LoadRun::pause() {
  is_paused_ = true;
  return shift_start(-1);
}

Status LoadRun::resume() {
  is_paused_ = false;
  return shift_start(1);
}

Status LoadRun::shift_start(int64_t sign) {
  const Result<Duration> brokers = processor_time(settings_.broker_pids),
                         own = own_processor_time();
  if (!brokers) return brokers.error();
  if (!own) return own.error();
  broker_processor_.us += sign * brokers->us;
  own_processor_.us += sign * own->us;
  began_.us += sign * loop_.now().us;
  return {};
}

Status LoadRun::wait(MonoTime end) {
  loop_.wait(std::min(end, loop_.now() + kInterruptDelay));
  const MonoTime now = loop_.now();
  if (interrupted != 0) fail({ErrorCode::UNKNOWN_SERVER_ERROR, "the benchmark was interrupted"});
  if (std::exchange(requests_seen_, result_.requests) != result_.requests) answered_ = now;
  if (now > answered_ + settings_.client.request_timeout)
    fail({ErrorCode::REQUEST_TIMED_OUT, "no broker has responded within the request timeout"});
  if (settings_.on_progress && !is_paused_ && now >= progress_due_) {
    settings_.on_progress(result_, now - began_);
    progress_due_ = now + kProgressInterval;
  }
  return problem_ ? Status(*problem_) : Status();
}

Result<LoadResult> LoadRun::finish() {
  if (problem_) return *problem_;
  result_.took = loop_.now() - began_;
  const Result<Duration> brokers = processor_time(settings_.broker_pids),
                         own = own_processor_time();
  if (!brokers) return brokers.error();
  if (!own) return own.error();
  result_.broker_processor = Duration::micros(brokers->us - broker_processor_.us);
  result_.own_processor = Duration::micros(own->us - own_processor_.us);
  return std::move(result_);
}

}  // namespace quokka
