#include "broker/remote/diagnosis/tiering_causes.h"

#include <fmt/core.h>

#include <algorithm>

namespace quokka {
namespace tiering_causes {
namespace {

constexpr Duration kGrowthWindow = Duration::seconds(300);
constexpr double kFullSoonSeconds = 6 * 3600, kFullLaterSeconds = 7 * 24 * 3600;

std::string sentence(const Error& error) {
  return error.message.ends_with('.') ? error.message : error.message + ".";
}

std::string backlog_text(int64_t segments, int64_t bytes) {
  return fmt::format("{} {} ({})", segments, segments == 1 ? "segment" : "segments",
                     size_text(bytes));
}

// Even a healthy leader finds a closed segment only at its next task.
bool is_late(const TieringFacts& facts, const PartitionTiering& partition) {
  if (partition.produce_quota) return true;
  return partition.lag_time > Duration::seconds(60) &&
         partition.lag_time.us / 10 > facts.task_interval.us;
}

Problem store_outage(const TieringFacts& facts, const Error& error, WallTime now) {
  int64_t segments = 0, bytes = 0;
  Duration oldest;
  for (const PartitionTiering& each : facts.partitions) {
    segments += each.lag_segments;
    bytes += each.lag_bytes;
    oldest = std::max(oldest, each.lag_time);
  }
  std::string cause = "The broker cannot use remote storage: " + sentence(error);
  if (!facts.partitions.empty())
    cause += " Local segments are kept, and reads of older records may fail.";
  if (segments > 0)
    cause += fmt::format(" Uploads are behind by {} and {}.", backlog_text(segments, bytes),
                         duration_text(oldest));
  if (!facts.led_elsewhere.empty())
    cause += fmt::format(
        " It does not lead {}{}, although it is the preferred replica, because the controller "
        "gives tiered partitions to brokers that can use the store.",
        facts.led_elsewhere.front().str(),
        facts.led_elsewhere.size() > 1 ? fmt::format(" and {} more", facts.led_elsewhere.size() - 1)
                                       : "");
  const std::string advice = error.code == ErrorCode::INVALID_CONFIG
                                 ? "Fix the store or the quokka.remote.storage configs. "
                                   "`quokka-broker --check` tests the bucket and the credentials."
                                 : "Check the store, and the network between it and the broker.";
  return {"remote-store-unavailable",
          facts.partitions.empty() ? Severity::warning : Severity::error,
          brokers_text({facts.broker}),
          WallTime{now.ms - facts.store.failing_for.to_millis()},
          cause,
          advice + " Uploads resume by themselves."};
}

Problem full_store(const TieringFacts& facts, const Error& error) {
  return {
      "remote-store-full",
      Severity::error,
      brokers_text({facts.broker}),
      std::nullopt,
      "Remote storage has no room, so uploads wait and local segments are kept: " + sentence(error),
      "Raise the quota or enlarge the store. Deletions still work, so a shorter retention.ms or "
      "the deletion of a topic also makes room. Uploads resume by themselves."};
}

Problem filling_disk(BrokerId broker, const std::string& path, const DiskForecast& forecast) {
  const double seconds = forecast.seconds_until_full();
  Severity severity = seconds < kFullSoonSeconds ? Severity::error : Severity::warning;
  std::string when = "more than a week";
  if (seconds < kFullLaterSeconds)
    when = "about " + duration_text(Duration::seconds(static_cast<int64_t>(seconds)));
  else
    severity = Severity::notice;
  return {"remote-disk-filling",
          severity,
          brokers_text({broker}),
          std::nullopt,
          fmt::format("The log directory {} keeps segments that are not uploaded. It has {} left "
                      "and grows by {} a second, so it will be full in {}.",
                      path, size_text(forecast.free_bytes),
                      size_text(static_cast<int64_t>(forecast.bytes_per_second)), when),
          "Get the uploads going again, which remote.log.copy.disable may have paused, limit the "
          "producers with quotas, or enlarge the disk."};
}

Problem throttled_producers(BrokerId broker, const PartitionTiering& partition, int64_t quota) {
  return {
      "remote-producers-throttled",
      Severity::warning,
      partition.partition.str(),
      std::nullopt,
      fmt::format("Segments that are not uploaded are about to fill {}. Broker {} throttles the "
                  "producers of the partitions that are behind there to {} a second in total, and "
                  "rejects their records if that is not enough. Other clients are not affected.",
                  partition.log_directory, broker.value, size_text(quota)),
      fmt::format("Enlarge the disk, or find out with `quokka explain --topic {}` why the uploads "
                  "are behind.",
                  partition.partition.topic)};
}

Problem failed_task(BrokerId broker, const PartitionTiering& partition, const Error& error) {
  std::string cause =
      fmt::format("Tiered storage fails on broker {}: {}", broker.value, sentence(error));
  if (partition.lag_segments > 0)
    cause += fmt::format(" Uploads are behind by {} and {}.",
                         backlog_text(partition.lag_segments, partition.lag_bytes),
                         duration_text(partition.lag_time));
  return {"remote-task-fails",
          Severity::warning,
          partition.partition.str(),
          std::nullopt,
          cause,
          "Fix the cause. The broker retries by itself, and keeps its local segments until then."};
}

Problem conflict_of(BrokerId broker, const PartitionTiering& partition, const Error& conflict) {
  const std::string& text = conflict.message;
  const size_t split = std::min(text.find(kConflictAdvice), text.size());
  return {
      "remote-conflict",
      Severity::error,
      partition.partition.str(),
      std::nullopt,
      fmt::format("Broker {} has stopped tiering the partition and deletes nothing, because {}.{}",
                  broker.value, text.substr(0, split),
                  partition.awaits_manifest ? " It serves no requests meanwhile." : ""),
      text.substr(std::min(split + 2, text.size())) + "."};
}

Problem set_aside_records(const PartitionTiering& partition, const SetAsideRecords& records,
                          WallTime now) {
  return {"remote-records-set-aside",
          Severity::warning,
          partition.partition.str(),
          std::nullopt,
          fmt::format("Remote storage has records at the offsets {} to {} that have left the log "
                      "without a request to delete them, as after an unclean leader election. They "
                      "stay for at least {}.",
                      records.start.value, records.end.value - 1,
                      duration_text(Duration::millis(records.kept_until.ms - now.ms))),
          fmt::format("If you need them, see \"Records that were set aside\" in "
                      "docs/reference/remote-commands.md. Their name is {}.",
                      records.name)};
}

std::optional<Problem> upload_blocker(const TieringFacts& facts, const PartitionTiering& partition,
                                      WallTime now) {
  const std::string subject = partition.partition.str();
  if (partition.conflict) return conflict_of(facts.broker, partition, *partition.conflict);
  if (partition.awaits_manifest)
    return Problem{
        "remote-manifest-awaited",
        Severity::error,
        subject,
        std::nullopt,
        fmt::format(
            "Broker {} became the leader with a log that is empty or shorter than the remote one. "
            "It serves no requests until it has "
            "read the partition's manifest, because new records could reuse the offsets of remote "
            "ones.{}",
            facts.broker.value,
            partition.error ? " The last attempt failed: " + sentence(*partition.error) : ""),
        "If this lasts, restore the broker's access to remote storage."};
  // The problem of the store stands for those of all partitions.
  if (facts.store.error) return std::nullopt;
  if (partition.error && partition.error->code == kFullStoreCode) return std::nullopt;
  if (partition.error) return failed_task(facts.broker, partition, *partition.error);
  if (partition.lag_segments == 0) return std::nullopt;
  const std::string backlog = backlog_text(partition.lag_segments, partition.lag_bytes);
  if (partition.is_paused)
    return Problem{
        "remote-uploads-paused",
        Severity::notice,
        subject,
        std::nullopt,
        "Uploads are paused and behind by " + backlog +
            ". Local retention deletes nothing meanwhile.",
        "To resume, delete the topic config remote.log.copy.disable or quokka.remote.recall."};
  if (!is_late(facts, partition)) return std::nullopt;
  Problem problem{
      "remote-uploads-behind",
      Severity::warning,
      subject,
      WallTime{now.ms - partition.lag_time.to_millis()},
      fmt::format("Uploads are behind by {} and {}.", backlog, duration_text(partition.lag_time)),
      "Check remote.log.manager.copy.max.bytes.per.second, "
      "remote.log.manager.copier.thread.pool.size and the throughput of the store."};
  if (partition.waits_for_transaction) {
    problem.cause += " The oldest segment has records of an open transaction.";
    problem.advice =
        "End the transaction. `quokka explain --topic " + partition.partition.topic + "` names it.";
  }
  return problem;
}

Problem tiers_of(const PartitionTiering& partition) {
  std::string cause = fmt::format("The leader has {} on its disk, from offset {} on.",
                                  size_text(partition.local_bytes), partition.local_start.value);
  if (partition.remote_end > partition.log_start)
    cause +=
        fmt::format(" Remote storage has the offsets {} to {} ({}).", partition.log_start.value,
                    partition.remote_end.value - 1, size_text(partition.remote_bytes));
  cause +=
      " local.retention.ms and local.retention.bytes delete only uploaded segments from the disks. "
      "retention.ms and retention.bytes delete records from both tiers.";
  return {"tiered", Severity::notice, partition.partition.str(), std::nullopt, cause, ""};
}

}  // namespace
}  // namespace tiering_causes

std::optional<DiskForecast> DiskGrowth::on_sample(MonoTime now, int64_t log_bytes,
                                                  int64_t free_bytes) {
  samples_.emplace_back(now, log_bytes);
  while (now - samples_.front().first > tiering_causes::kGrowthWindow) samples_.pop_front();
  const auto [then, bytes_then] = samples_.front();
  if (free_bytes < 0 || log_bytes <= bytes_then || now <= then) return std::nullopt;
  return DiskForecast{free_bytes, static_cast<double>(log_bytes - bytes_then) * 1e6 /
                                      static_cast<double>((now - then).us)};
}

std::optional<Error> full_store_error(const TieringFacts& facts) {
  const auto is_full = [](const std::optional<Error>& error) {
    return error && error->code == kFullStoreCode;
  };
  if (facts.store.error) return is_full(facts.store.error) ? facts.store.error : std::nullopt;
  const auto found = std::ranges::find_if(facts.partitions, is_full, &PartitionTiering::error);
  return found == facts.partitions.end() ? facts.store.full : found->error;
}

std::set<std::string> directories_with_backlog(const TieringFacts& facts) {
  std::set<std::string> paths;
  for (const PartitionTiering& each : facts.partitions)
    if (facts.store.error || each.error || each.conflict || each.is_paused ||
        tiering_causes::is_late(facts, each))
      paths.insert(each.log_directory);
  return paths;
}

Problems explain(const TieringFacts& facts, const Question& question, WallTime now) {
  const auto is_asked = [&](const PartitionTiering& each) {
    return !question.topic || question.includes(each.partition);
  };
  Problems found;
  std::set<std::string> throttled_directories;
  for (const PartitionTiering& each : facts.partitions) {
    if (!is_asked(each) || !each.produce_quota) continue;
    found.push_back(tiering_causes::throttled_producers(facts.broker, each, *each.produce_quota));
    throttled_directories.insert(each.log_directory);
  }
  // The broker does not record which clients it has throttled, so each may be among them.
  if (question.client) return found;
  for (const PartitionTiering& each : facts.disabled)
    if (is_asked(each) && each.error && !facts.store.error)
      found.push_back(tiering_causes::failed_task(facts.broker, each, *each.error));
  std::set<std::string> directories;
  for (const PartitionTiering& each : facts.partitions) {
    if (!is_asked(each)) continue;
    directories.insert(each.log_directory);
    if (auto blocker = tiering_causes::upload_blocker(facts, each, now))
      found.push_back(*std::move(blocker));
    if (each.set_aside)
      found.push_back(tiering_causes::set_aside_records(each, *each.set_aside, now));
    if (each.read_error && !facts.store.error)
      found.push_back(
          {"remote-reads-fail", Severity::error, each.partition.str(), std::nullopt,
           fmt::format("A read from remote storage failed on broker {} within the last minute: {}",
                       facts.broker.value, tiering_causes::sentence(*each.read_error)),
           "If this lasts, look for missing or damaged objects with `quokka remote verify`."});
    if (question.topic && each.is_leader && !each.awaits_manifest)
      found.push_back(tiering_causes::tiers_of(each));
  }
  if (!question.topic || !directories.empty()) {
    if (const std::optional<Error> full = full_store_error(facts))
      found.push_back(tiering_causes::full_store(facts, *full));
    else if (facts.store.error)
      found.push_back(tiering_causes::store_outage(facts, *facts.store.error, now));
  }
  if (facts.topic_deletion_error && !facts.store.error && !question.topic)
    found.push_back(
        {"remote-topic-deletion-fails", Severity::warning, brokers_text({facts.broker}),
         std::nullopt,
         "The controller cannot delete the objects of the deleted " +
             tiering_causes::sentence(*facts.topic_deletion_error),
         "Give the brokers the permissions of docs/guides/object-stores.md, and check the "
         "bucket for an object lock. "
         "The controller retries by itself."});
  for (const auto& [path, forecast] : facts.forecasts)
    // A forecast assumes a constant rate, but a throttle lowers it.
    if (directories.contains(path) && !throttled_directories.contains(path))
      found.push_back(tiering_causes::filling_disk(facts.broker, path, forecast));
  if (!directories.empty() && !facts.obstacles.empty())
    found.push_back(
        {"broker-without-tiering", Severity::error, "cluster", std::nullopt,
         "The cluster has tiered topics, but " + list_text(facts.obstacles) +
             ". As a leader, such a broker cannot serve the remote records. If it runs this "
             "release, it leads them only while no other replica can.",
         "Restart it with this release of Quokka, remote.log.storage.system.enable=true and the "
         "cluster's quokka.remote.storage.url."});
  return found;
}

}  // namespace quokka
