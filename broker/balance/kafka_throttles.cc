#include "broker/balance/kafka_throttles.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "broker/config/throttled_replicas.h"
#include "broker/request/gathering.h"
#include "coord/configs/config_writer.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace kafka_throttles {
namespace {

constexpr const char* kRate = "follower.replication.throttled.rate";
constexpr const char* kReplicas = "follower.replication.throttled.replicas";

znodes::ConfigEntity entity_of(const KafkaThrottle& throttle) {
  if (throttle.rate == 0) return {znodes::ConfigType::topics, throttle.partition.topic, {}};
  return {znodes::ConfigType::brokers, std::to_string(throttle.broker.value), {}};
}

bool has(const znodes::ConfigMap& config, const KafkaThrottle& throttle) {
  if (throttle.rate != 0) return config.contains(kRate);
  const auto listed = config.find(kReplicas);
  return listed != config.end() && ThrottledReplicas::of(listed->second)
                                       .contains(throttle.partition.partition, throttle.broker);
}

std::optional<int64_t> default_rate(const ConfigStore& configs) {
  const znodes::ConfigMap& config = configs.config("brokers/<default>");
  const auto found = config.find(kRate);
  if (found == config.end()) return std::nullopt;
  const std::optional<int64_t> rate = number_in<int64_t>(trimmed(found->second));
  // KafkaThrottle cannot express a rate of 0.
  return rate ? std::optional(std::max<int64_t>(*rate, 1)) : std::nullopt;
}

std::string entry_of(const KafkaThrottle& throttle) {
  return std::to_string(throttle.partition.partition.value) + ":" +
         std::to_string(throttle.broker.value);
}

void add(znodes::ConfigMap& config, const KafkaThrottle& throttle) {
  if (has(config, throttle)) return;
  if (throttle.rate != 0) {
    config[kRate] = std::to_string(throttle.rate);
    return;
  }
  std::string& listed = config[kReplicas];
  listed = (trimmed(listed).empty() ? "" : listed + ",") + entry_of(throttle);
}

void remove(znodes::ConfigMap& config, const KafkaThrottle& throttle) {
  const auto found = config.find(throttle.rate != 0 ? kRate : kReplicas);
  if (found == config.end()) return;
  const std::string own = throttle.rate != 0 ? std::to_string(throttle.rate) : entry_of(throttle);
  std::vector<std::string_view> values = between_commas(found->second);
  if (std::erase(values, own) == 0) return;
  if (values.empty())
    config.erase(found);
  else
    found->second = joined(values, ",");
}

}  // namespace
}  // namespace kafka_throttles

std::set<KafkaThrottle> needed_kafka_throttles(const std::vector<StoredMove>& moves, int64_t rate,
                                               const std::set<KafkaThrottle>& owned,
                                               const ConfigStore& configs) {
  std::set<KafkaThrottle> needed;
  if (rate == 0) return needed;
  // Kafka before 3.9 reads a replication rate only from a broker's own entity. The operator's
  // default is copied there, so that it applies to every broker and is not overridden.
  rate = kafka_throttles::default_rate(configs).value_or(rate);
  const auto need = [&](const KafkaThrottle& throttle) {
    const std::string path = kafka_throttles::entity_of(throttle).path();
    if (owned.contains(throttle) || !kafka_throttles::has(configs.config(path), throttle))
      needed.insert(throttle);
  };
  for (const KafkaThrottle& throttle : owned)
    if (throttle.rate == rate) needed.insert(throttle);
  for (const StoredMove& move : moves)
    for (BrokerId id : move.kafka_brokers) {
      need({id, 0, move.partition});
      const auto earlier = owned.lower_bound({id, 1});
      // The broker's config may still show the balancer's earlier rate.
      if (earlier != owned.end() && earlier->broker == id)
        needed.insert({id, rate});
      else
        need({id, rate});
    }
  return needed;
}

void change_kafka_throttles(ZookeeperSession& session, Loop& loop,
                            const std::set<KafkaThrottle>& throttles, bool is_removal,
                            Function<void(std::set<KafkaThrottle>)> done) {
  std::map<std::string, std::vector<KafkaThrottle>> by_entity;
  for (const KafkaThrottle& throttle : throttles)
    by_entity[kafka_throttles::entity_of(throttle).path()].push_back(throttle);
  const auto changed = std::make_shared<std::set<KafkaThrottle>>();
  const auto gathering = Gathering::begin(
      loop, [changed, done = std::move(done)]() mutable { done(std::move(*changed)); });
  for (const auto& entity : by_entity) {
    const std::vector<KafkaThrottle>& group = entity.second;
    const auto is_unchanged = std::make_shared<bool>(false);
    // An error ends the change without a write, which would create the znode of a deleted topic.
    auto edit = [group, is_removal,
                 is_unchanged](const Result<znodes::ConfigMap>& now) -> Result<znodes::ConfigMap> {
      if (!now) return now;
      znodes::ConfigMap config = *now;
      for (const KafkaThrottle& throttle : group)
        (is_removal ? kafka_throttles::remove : kafka_throttles::add)(config, throttle);
      *is_unchanged = config == *now;
      if (*is_unchanged) return Error{};
      return config;
    };
    auto take = [changed, group, is_unchanged, path = entity.first](const Status& status) {
      if (status || *is_unchanged || status.code() == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        return changed->insert(group.begin(), group.end());
      log_warn_every(Duration::seconds(60), "Cannot change the balancer's throttle in {}: {}", path,
                     status.error().message);
    };
    const znodes::ConfigEntity target = kafka_throttles::entity_of(group.front());
    ConfigChangeOptions options;
    if (target.type == znodes::ConfigType::topics) options.topic_id = TopicId();
    change_config(session, target, std::move(edit), false,
                  gathering->expect<Status>(std::move(take)), options);
  }
  gathering->all_are_asked();
}

}  // namespace quokka
