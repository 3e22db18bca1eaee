#include "broker/recovery/retention_pause.h"

#include <algorithm>
#include <utility>

#include "broker/log/log_directories.h"
#include "coord/causes/problem.h"
#include "coord/znodes/recovery.h"
#include "protocol/base/log.h"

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
  heard_ = {context_.self()};
  began_ = context_.loop().now();
  directories_.deletion_hold().pause_retention(peers_.size() > 1);
}

void RetentionPause::tick(const std::set<BrokerId>& peers, int32_t generation) {
  if (is_over_) return;
  peers_.insert(peers.begin(), peers.end());
  std::vector<BrokerId> silent;
  std::ranges::set_difference(peers_, heard_, std::back_inserter(silent));
  const Duration waited = context_.loop().now() - began_;
  is_over_ = waited >= kRetentionPauseMax;
  update_hold();
  auto& session = context_.services().get<ZookeeperSession>();
  if (is_over_ || silent.empty() || !session.is_connected()) return;
  if (waited > Duration::seconds(60))
    log_info_every(
        Duration::seconds(600),
        "Retention and compaction wait up to an hour for the start of {}, unless a disk fills. "
        "Only an absent broker could tell whether ZooKeeper was restored",
        brokers_text(silent));
  std::vector<BrokerId> asked;
  std::vector<std::string> paths;
  while (asked.size() < std::min(silent.size(), kStampsReadPerTick)) {
    asked.push_back(silent[next_++ % silent.size()]);
    paths.push_back(znodes::stamp_path(asked.back()));
  }
  // It is read last, because a peer that notices a restore writes it before its stamp.
  paths.emplace_back(znodes::kGeneration);
  read_znodes(session, paths,
              scope_.bind([this, asked, generation](const Result<StoredZnodes>& now) {
                if (!now) return;
                const auto stored = znodes::parse_generation(now->back().data.value_or(""));
                if (stored && stored->number == generation) on_stamps(asked, *now);
              }));
}

// Kafka and earlier releases have no stamps, and cannot notice a restore.
void RetentionPause::on_stamps(const std::vector<BrokerId>& asked, const StoredZnodes& stamps) {
  const int64_t registered = context_.broker_epoch().load();
  for (size_t i = 0; i < asked.size(); ++i) {
    if (stamps[i].exists && (registered < 0 || stamps[i].stat.mzxid < registered)) continue;
    heard_.insert(asked[i]);
    is_over_ = is_over_ || stamps[i].data.value_or("").ends_with(kSettled);
  }
  is_over_ = is_over_ || std::ranges::includes(heard_, peers_);
  update_hold();
}

void RetentionPause::update_hold() {
  const bool waits = !is_over_ && !std::ranges::includes(heard_, peers_);
  directories_.deletion_hold().pause_retention(
      waits && std::ranges::none_of(directories_.directories(), is_filling));
}

}  // namespace quokka
