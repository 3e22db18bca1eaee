#include "broker/remote/diagnosis/tiering_monitor.h"

#include "broker/log/log_directories.h"
#include "coord/registration/tiering_gate.h"

namespace quokka {

void TieringMonitor::tick() {
  if (!context_.config().remote_log_storage_system_enable || context_.is_stopping()) return;
  if (!sampling_.is_due(context_.loop().now()) || is_sampling_.exchange(true)) return;
  context_.pool().run([this] {
    sample_directories();
    is_sampling_ = false;
  });
}

void TieringMonitor::explain(const Question& question, Function<void(Problems)> done) const {
  if (question.group) return done({});
  context_.pool().run([this, question, done = std::move(done)]() mutable {
    done(quokka::explain(facts(), question, context_.loop().wall_now()));
  });
}

TieringFacts TieringMonitor::facts() const {
  const auto& tiering = context_.services().get<const TieringStatus>();
  TieringFacts found;
  found.broker = context_.self();
  found.task_interval = Duration::millis(context_.config().remote_log_manager_task_interval_ms);
  found.store = tiering.store();
  found.topic_deletion_error = tiering.topic_deletion_error();
  for (PartitionTiering& each : tiering.partitions()) {
    const LogConfigPtr config = context_.topic_configs().settings_of(each.partition.topic);
    (config->remote_storage_enable || each.conflict ? found.partitions : found.disabled)
        .push_back(std::move(each));
  }
  const ClusterViewPtr view = context_.view().get();
  for (const PartitionTiering& each : found.partitions) {
    const PartitionView* state = view->partition(each.partition);
    if (state != nullptr && !state->replicas.empty() && state->replicas.front() == found.broker &&
        state->leader != found.broker && view->is_live(state->leader))
      found.led_elsewhere.push_back(each.partition);
  }
  found.obstacles = context_.services().get<const TieringGate>().obstacles();
  const MutexLock lock(mutex_);
  found.forecasts = forecasts_;
  return found;
}

// Samples from before the backlog would understate the growth, so there are none.
void TieringMonitor::sample_directories() {
  const std::set<std::string> paths = directories_with_backlog(facts());
  std::erase_if(growth_, [&](const auto& each) { return !paths.contains(each.first); });
  std::map<std::string, DiskForecast> forecasts;
  if (!paths.empty()) {
    for (const auto& directory : context_.services().get<LogDirectories>().describe()) {
      if (!paths.contains(directory.path)) continue;
      int64_t bytes = 0;
      for (const auto& partition : directory.partitions) bytes += partition.bytes;
      const auto forecast =
          growth_[directory.path].on_sample(context_.loop().now(), bytes, directory.free_bytes);
      if (forecast) forecasts[directory.path] = *forecast;
    }
  }
  const MutexLock lock(mutex_);
  forecasts_ = std::move(forecasts);
}

}  // namespace quokka
