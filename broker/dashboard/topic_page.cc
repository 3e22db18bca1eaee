#include "broker/dashboard/topic_page.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "broker/config/topic_keys.h"
#include "broker/config/topic_settings.h"
#include "broker/dashboard/cluster_security.h"
#include "broker/dashboard/page_format.h"
#include "coord/causes/cluster_summary.h"
#include "coord/causes/partition_state.h"
#include "coord/znodes/config.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

namespace json = boost::json;

json::array broker_id_array(const std::vector<BrokerId>& brokers) {
  json::array ids;
  for (const BrokerId each : brokers) ids.push_back(each.value);
  return ids;
}

// Lists the configs that differ from Kafka's default or from the default of this broker.
json::array changed_topic_configs(const Properties& overrides, const ConfigSources& broker) {
  const Properties built_in = effective_topic_settings({}, {});
  const Properties of_broker = effective_topic_settings({}, broker);
  json::array configs;
  for (const auto& [name, value] : effective_topic_settings(overrides, broker)) {
    // The value of an unknown key may be a secret.
    if (find_topic_key(name) == nullptr) continue;
    const auto value_of = [&key = name](const Properties& settings) {
      const auto found = settings.find(key);
      return found == settings.end() ? std::nullopt : std::optional(found->second);
    };
    if (value == value_of(built_in) && value == value_of(of_broker)) continue;
    const auto replaced = value == value_of(of_broker) ? value_of(built_in) : value_of(of_broker);
    configs.push_back(json::object{{"name", name},
                                   {"value", value},
                                   {"default", json::value_from(replaced)},
                                   {"source", overrides.contains(name) ? "topic" : "broker"}});
  }
  return configs;
}

// The facts for one response. The loop collects them, and then the pool formats them.
class TopicPage : public std::enable_shared_from_this<TopicPage> {
 public:
  TopicPage(ClusterQueries& queries, ClusterViewPtr view, const TopicView& topic, size_t rows_max)
      : queries_(queries), view_(std::move(view)), topic_(topic), rows_max_(rows_max) {}

  void ask_leaders(Gathering& gathering);
  void ask_zookeeper(Gathering& gathering);
  void find_records_access(RecordsGate::Access access, Gathering& gathering);
  AdminAnswer format();

 private:
  struct LeaderFacts {
    std::optional<int64_t> log_start, log_end, bytes, remote_bytes;
  };

  void ask_leader(BrokerId leader, const std::vector<PartitionIndex>& partitions,
                  Gathering& gathering);
  void take_sizes(const DescribeLogDirsResponse& response);
  void note_gap(const std::string& reason) {
    if (incomplete_reason_.empty()) incomplete_reason_ = reason;
  }
  void add_configs(json::object& page);
  void add_partitions(json::object& page);
  void add_totals(json::object& page);

  ClusterQueries& queries_;
  const ClusterViewPtr view_;
  const TopicView& topic_;  // part of view_
  const size_t rows_max_;

  std::map<PartitionIndex, LeaderFacts> facts_;
  std::optional<std::string> config_znode_, assignment_znode_;
  std::optional<int32_t> min_insync_replicas_;
  std::string incomplete_reason_;
  std::string records_access_ = "off", records_closed_reason_;
};

void TopicPage::ask_leaders(Gathering& gathering) {
  std::map<BrokerId, std::vector<PartitionIndex>> by_leader;
  for (const PartitionView& each : topic_.partitions) {
    if (is_leaderless(*view_, each))
      note_gap("Partition " + std::to_string(each.index.value) + " has no leader.");
    else
      by_leader[each.leader].push_back(each.index);
  }
  for (const auto& [leader, partitions] : by_leader) ask_leader(leader, partitions, gathering);
}

void TopicPage::ask_leader(BrokerId leader, const std::vector<PartitionIndex>& partitions,
                           Gathering& gathering) {
  const auto self = shared_from_this();
  for (const auto bound : {&LeaderFacts::log_start, &LeaderFacts::log_end}) {
    const int64_t timestamp =
        bound == &LeaderFacts::log_start ? OffsetLookup::kEarliest : OffsetLookup::kLatest;
    queries_.list_offsets({leader, topic_.name, partitions, timestamp}, gathering,
                          [self, bound](PartitionIndex partition, const Result<Offset>& offset) {
                            if (!offset) return self->note_gap(offset.error().message);
                            if (offset->value >= 0) self->facts_[partition].*bound = offset->value;
                          });
  }
  queries_.describe_replicas(leader, topic_.name, partitions, gathering,
                             [self](const Result<const DescribeLogDirsResponse*>& response) {
                               if (!response) return self->note_gap(response.error().message);
                               self->take_sizes(**response);
                             });
}

void TopicPage::take_sizes(const DescribeLogDirsResponse& response) {
  for (const auto& directory : response.results)
    for (const auto& topic : directory.topics)
      for (const auto& each : topic.partitions)
        if (topic.name == topic_.name && !each.is_future_key) {
          facts_[each.partition_index].bytes = each.partition_size;
          if (each.remote_size >= 0) facts_[each.partition_index].remote_bytes = each.remote_size;
        }
}

void TopicPage::ask_zookeeper(Gathering& gathering) {
  const auto self = shared_from_this();
  queries_.read_znode(znodes::config_path(znodes::ConfigType::topics, topic_.name), gathering,
                      [self](std::string content) { self->config_znode_ = std::move(content); });
  queries_.read_znode(znodes::topic_path(topic_.name), gathering, [self](std::string content) {
    self->assignment_znode_ = std::move(content);
  });
}

void TopicPage::find_records_access(RecordsGate::Access access, Gathering& gathering) {
  if (access == RecordsGate::Access::password) records_access_ = "password";
  if (access != RecordsGate::Access::open) return;
  check_cluster_is_unsecured(
      queries_.ports(), gathering.expect<Status>([self = shared_from_this()](const Status& open) {
        if (open)
          self->records_access_ = "open";
        else
          self->records_closed_reason_ = open.error().message;
      }));
}

void TopicPage::add_configs(json::object& page) {
  const PagePorts& ports = queries_.ports();
  const ConfigSnapshotPtr broker = ports.configuration.get();
  const Result<znodes::ConfigMap> overrides = znodes::parse_config("", config_znode_.value_or(""));
  if (config_znode_ && overrides) {
    page["configs"] = changed_topic_configs(*overrides, broker->sources);
    min_insync_replicas_ = topic_log_config(*overrides, broker->sources).min_insync_replicas;
  } else {
    page["configs"] = nullptr;
    note_gap("The topic's configs could not be read from ZooKeeper.");
    // A broker is only sure to have the configs of the topics that it hosts.
    const bool is_hosted = std::ranges::any_of(topic_.partitions, [&](const PartitionView& each) {
      return std::ranges::contains(each.replicas, broker->config.broker_id);
    });
    if (is_hosted)
      min_insync_replicas_ = ports.topic_configs.settings_of(topic_.name)->min_insync_replicas;
  }
  page["min_insync_replicas"] = json::value_from(min_insync_replicas_);
}

void TopicPage::add_partitions(json::object& page) {
  const Result<znodes::Topic> assignment =
      znodes::parse_topic(topic_.name, assignment_znode_.value_or(""));
  std::vector<std::pair<PartitionState, size_t>> order;
  order.reserve(topic_.partitions.size());
  for (const PartitionView& each : topic_.partitions)
    order.emplace_back(state_of(*view_, each, min_insync_replicas_.value_or(0)), order.size());
  std::ranges::sort(order);
  order.resize(std::min(order.size(), rows_max_));
  json::array rows;
  for (const auto& [state, position] : order) {
    const PartitionView& each = topic_.partitions[position];
    const LeaderFacts& facts = facts_[each.index];
    json::object row{{"partition", each.index.value},
                     {"leader", nullptr},
                     {"leader_epoch", each.leader_epoch.value},
                     {"replicas", broker_id_array(each.replicas)},
                     {"isr", broker_id_array(each.isr)},
                     {"is_reassigning", nullptr},
                     {"state", name(state)},
                     {"log_start", json::value_from(facts.log_start)},
                     {"log_end", json::value_from(facts.log_end)},
                     {"bytes", json::value_from(facts.bytes)}};
    if (facts.remote_bytes) row["remote_bytes"] = *facts.remote_bytes;
    if (state != PartitionState::offline) row["leader"] = each.leader.value;
    if (assignment)
      row["is_reassigning"] =
          assignment->adding.contains(each.index) || assignment->removing.contains(each.index);
    std::vector<BrokerId> offline;
    for (const BrokerId replica : each.replicas)
      if (!view_->is_live(replica) || std::ranges::contains(each.offline_replicas, replica))
        offline.push_back(replica);
    row["offline_replicas"] = broker_id_array(offline);
    rows.push_back(std::move(row));
  }
  page["total"] = topic_.partitions.size();
  page["partitions"] = std::move(rows);
}

// The totals cover the partitions that are known, so they are lower bounds on an incomplete page.
void TopicPage::add_totals(json::object& page) {
  std::optional<int64_t> records, bytes, remote_bytes;
  bool lacks_remote_size = false;
  for (const PartitionView& each : topic_.partitions) {
    const LeaderFacts& facts = facts_[each.index];
    if (facts.log_start && facts.log_end)
      records = records.value_or(0) + std::max<int64_t>(*facts.log_end - *facts.log_start, 0);
    if (facts.bytes) bytes = bytes.value_or(0) + *facts.bytes;
    if (facts.remote_bytes) remote_bytes = remote_bytes.value_or(0) + *facts.remote_bytes;
    lacks_remote_size = lacks_remote_size || !facts.remote_bytes;
    if (!(facts.log_start && facts.log_end && facts.bytes) && incomplete_reason_.empty())
      incomplete_reason_ = "Broker " + std::to_string(each.leader.value) +
                           " did not report the offsets or the size of partition " +
                           std::to_string(each.index.value) + " in time.";
  }
  page["records"] = json::value_from(records);
  page["bytes"] = json::value_from(bytes);
  if (!remote_bytes) return;
  page["remote_bytes"] = *remote_bytes;
  if (lacks_remote_size) note_gap("The remote size of some partitions is not known yet.");
}

AdminAnswer TopicPage::format() {
  json::object page{{"topic", topic_.name},
                    {"topic_id", topic_.id.str()},
                    {"is_internal", is_internal_topic(topic_.name)},
                    {"records_access", records_access_},
                    {"records_closed_reason", records_closed_reason_}};
  add_totals(page);
  add_configs(page);
  add_partitions(page);
  page["is_incomplete"] = !incomplete_reason_.empty();
  page["incomplete_reason"] = incomplete_reason_;
  return json_page(json::serialize(page));
}

}  // namespace

void serve_topic_page(ClusterQueries& queries, RecordsGate::Access records_access,
                      const std::string& query, const std::shared_ptr<LateAnswer>& response) {
  PageQuery parameters(query);
  const std::string name = parameters.required_text("topic");
  const size_t rows_max = parameters.limit();
  if (!parameters.error().empty()) return response->set(error_page(400, parameters.error()));
  const PagePorts& ports = queries.ports();
  const ClusterViewPtr view = ports.view.get();
  const TopicView* const topic = view->topic(name);
  if (topic == nullptr)
    return response->set(error_page(404, "This broker knows no topic of that name."));

  const auto page = std::make_shared<TopicPage>(queries, view, *topic, rows_max);
  const auto gathering = Gathering::begin(ports.loop, [&ports, page, response] {
    ports.pool.run([page, response] { response->set(page->format()); });
  });
  gathering->end_within(ClusterQueries::kTimeout);
  page->ask_leaders(*gathering);
  page->ask_zookeeper(*gathering);
  page->find_records_access(records_access, *gathering);
  gathering->all_are_asked();
}

}  // namespace quokka
