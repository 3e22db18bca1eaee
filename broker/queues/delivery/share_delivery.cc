#include "broker/queues/delivery/share_delivery.h"

#include "broker/queues/delivery/share_shard.h"

namespace quokka {

ShareDelivery::ShareDelivery(const std::vector<Loop*>& loops, const SharePorts& ports,
                             int64_t sessions_max)
    : budget_(std::make_unique<ShareSessionBudget>()) {
  budget_->sessions_max = sessions_max;
  for (Loop* loop : loops) shards_.push_back(std::make_unique<ShareShard>(*loop, ports, *budget_));
}

ShareDelivery::~ShareDelivery() = default;

ShareShard& ShareDelivery::shard_of(const std::string& group) {
  return *shards_[std::hash<std::string>()(group) % shards_.size()];
}

void ShareDelivery::handle(ShareRequest request, ShareResponded done) {
  ShareShard& shard = shard_of(request.group);
  shard.loop().post([&shard, request = std::move(request), done = std::move(done)]() mutable {
    shard.handle(std::move(request), std::move(done));
  });
}

void ShareDelivery::on_departure(std::string group, std::string member,
                                 std::weak_ptr<const void> connection) {
  ShareShard& shard = shard_of(group);
  shard.loop().post(
      [&shard, group = std::move(group), member = std::move(member),
       connection = std::move(connection)] { shard.on_departure(group, member, connection); });
}

void ShareDelivery::tick() {
  for (const auto& shard : shards_) shard->loop().post([raw = shard.get()] { raw->on_tick(); });
}

void ShareDelivery::status(Function<void(ShareStatus)> done) {
  ShareStatus status;
  status.sessions = budget_->sessions;
  status.sessions_max = budget_->sessions_max;
  gather_status(0, std::move(status), std::move(done));
}

void ShareDelivery::gather_status(size_t next_shard, ShareStatus status,
                                  Function<void(ShareStatus)> done) {
  if (next_shard == shards_.size()) return done(std::move(status));
  shards_[next_shard]->loop().post(
      [this, next_shard, status = std::move(status), done = std::move(done)]() mutable {
        shards_[next_shard]->add_status(status);
        gather_status(next_shard + 1, std::move(status), std::move(done));
      });
}

}  // namespace quokka
