#include "broker/recovery/retention_pause.h"

#include <algorithm>
#include <utility>

#include "broker/log/log_directories.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/recovery.h"

namespace quokka {
namespace {

constexpr Duration kRetentionPauseMax = Duration::seconds(3600);
constexpr size_t kStampsReadPerTick = 8;

bool is_filling(const DirectoryHealthPtr& directory) {
  if (directory->offline()) return false;
  const SpaceStatus space = directory->space().status();
  return space.level != SpaceLevel::ample || space.disk.free_bytes / 4 < space.reserve_bytes;
}

}  // namespace

RetentionPause::RetentionPause(NodeContext& context)
    : context_(context), directories_(context.services().get<LogDirectories>()) {}

void RetentionPause::begin(std::set<BrokerId> peers) {
  peers_ = std::move(peers);
  knows_peers_ = !peers_.empty();
  heard_ = {context_.self()};
  began_ = context_.loop().now();
  directories_.deletion_hold().pause_retention(peers_.size() > 1);
}

void RetentionPause::tick(int32_t generation) {
  if (is_over_) return;
  if (context_.loop().now() - began_ >= kRetentionPauseMax) return end();
  const ClusterViewPtr view = context_.view().get();
  for (const auto& [id, replicas] : view->replica_counts()) peers_.insert(id);
  for (const BrokerView& broker : view->brokers()) peers_.insert(broker.id);
  knows_peers_ = knows_peers_ || view->partition_count() > 0;
  update_hold();
  auto& session = context_.services().get<ZookeeperSession>();
  const std::vector<BrokerId> silent = silent_peers();
  if (silent.empty() || !session.is_connected()) return;
  std::vector<BrokerId> asked;
  std::vector<std::string> paths;
  while (asked.size() < std::min(silent.size(), kStampsReadPerTick)) {
    asked.push_back(silent[next_++ % silent.size()]);
    paths.push_back(znodes::stamp_path(asked.back()));
    paths.push_back(znodes::broker_path(asked.back()));
  }
  // The generation is read last, because a peer that notices a restore writes it before its stamp.
  paths.emplace_back(znodes::kGeneration);
  read_znodes(session, paths,
              scope_.bind([this, asked, generation](const Result<StoredZnodes>& now) {
                if (!now) return;
                const auto stored = znodes::parse_generation(now->back().data.value_or(""));
                if (stored && stored->number == generation) on_stamps(asked, *now);
              }));
}

void RetentionPause::on_stamps(const std::vector<BrokerId>& asked, const StoredZnodes& found) {
  const int64_t registered = context_.broker_epoch().load();
  for (size_t i = 0; i < asked.size(); ++i) {
    // Kafka and earlier releases cannot notice a restore, so they only have to be running.
    const auto broker = znodes::parse_broker(asked[i], found[2 * i + 1].data.value_or(""));
    if (broker && !broker->has_generations && context_.view().get()->is_live(asked[i]))
      heard_.insert(asked[i]);
    const StoredZnode& stamp = found[2 * i];
    if (registered < 0 || stamp.stat.mzxid < registered) continue;
    heard_.insert(asked[i]);
    is_over_ = is_over_ || stamp.data.value_or("").ends_with(kSettled);
  }
  update_hold();
}

void RetentionPause::end() {
  is_over_ = true;
  update_hold();
}

std::vector<BrokerId> RetentionPause::silent_peers() const {
  std::vector<BrokerId> silent;
  if (!is_over_) std::ranges::set_difference(peers_, heard_, std::back_inserter(silent));
  return silent;
}

void RetentionPause::update_hold() {
  const bool waits = !silent_peers().empty();
  is_over_ = is_over_ || (!waits && knows_peers_);
  directories_.deletion_hold().pause_retention(
      waits && std::ranges::none_of(directories_.directories(), is_filling));
}

Problems RetentionPause::problems() const {
  const std::vector<BrokerId> silent = silent_peers();
  if (silent.empty() || context_.loop().now() - began_ < Duration::seconds(60)) return {};
  return {{"retention-paused", Severity::notice, brokers_text({context_.self()}), std::nullopt,
           "Retention and compaction wait for " + brokers_text(silent) +
               ", because only an absent broker could tell whether ZooKeeper was restored.",
           "Start all brokers. The wait also ends an hour after this broker's start, and does not "
           "apply while a disk is nearly full."}};
}

}  // namespace quokka
