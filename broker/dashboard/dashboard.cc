#include "broker/dashboard/dashboard.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdlib>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "broker/dashboard/assets.h"
#include "broker/dashboard/page_format.h"
#include "broker/replica/replica_table.h"
#include "protocol/base/json_object.h"
#include "protocol/base/version.h"

namespace quokka {
namespace {

namespace json = boost::json;

// The dashboard requests /api/history more often than this, which also refreshes the rates.
constexpr Duration kRatesRefreshed = Duration::seconds(15), kRatesOutdated = Duration::seconds(60);

AdminAnswer json_answer(const json::object& answer) { return json_page(json::serialize(answer)); }

json::array ids_of(const std::vector<BrokerId>& brokers) {
  json::array ids;
  for (const BrokerId each : brokers) ids.push_back(each.value);
  return ids;
}

json::array addresses_of(const std::vector<Endpoint>& endpoints) {
  json::array addresses;
  for (const Endpoint& each : endpoints)
    addresses.push_back(
        json::object{{"listener", each.listener}, {"host", each.host}, {"port", each.port}});
  return addresses;
}

json::object object_of(BrokerId id, const BrokerSummary& broker,
                       const LastEndpoints& last_endpoints) {
  json::object made{{"broker", id.value},
                    {"is_live", broker.live != nullptr},
                    {"leaders", broker.leaders},
                    {"replicas", broker.replicas},
                    {"out_of_sync", broker.out_of_sync}};
  if (broker.live == nullptr) {
    made["last_addresses"] = addresses_of(last_endpoints.of(id));
    return made;
  }
  made["addresses"] = addresses_of(broker.live->endpoints);
  made["rack"] = broker.live->rack ? json::value(*broker.live->rack) : nullptr;
  return made;
}

json::object object_of(const TopicSummary& topic, const Traffic::TopicRate* rate) {
  return {{"records_per_second", rate != nullptr ? rate->records : 0},
          {"bytes_per_second", rate != nullptr ? rate->bytes : 0},
          {"topic", topic.topic->name},
          {"partitions", topic.topic->partitions.size()},
          {"replication_factor", topic.replication_factor},
          {"leaderless", topic.leaderless},
          {"under_replicated", topic.under_replicated},
          {"under_min_isr", topic.under_min_isr}};
}

// Topics with problems come first, then those with the most traffic.
std::vector<const TopicSummary*> find_topics(const ClusterSummary& cluster,
                                             const std::string& search, const TopicRates& rates) {
  struct Ranked {
    std::tuple<PartitionState, bool, double> rank;
    const TopicSummary* topic;
  };
  std::vector<Ranked> ranked;
  for (const TopicSummary* each : cluster.find(search)) {
    const auto rate = rates.find(each->topic->name);
    ranked.push_back(
        {{each->state(), each->is_internal(), rate == rates.end() ? 0 : -rate->second.records},
         each});
  }
  std::ranges::stable_sort(ranked, {}, &Ranked::rank);
  std::vector<const TopicSummary*> found;
  for (const Ranked& each : ranked) found.push_back(each.topic);
  return found;
}

}  // namespace

const ClusterSummary& Dashboard::summary() {
  ClusterViewPtr now = ports_.view.get();
  // A change of min.insync.replicas changes the state of under-replicated partitions, but not the
  // metadata.
  if (!summary_ || summary_->view->revision() != now->revision() || summary_->under_replicated > 0)
    summary_ = std::make_unique<const ClusterSummary>(std::move(now), ports_.min_insync_replicas);
  return *summary_;
}

AdminAnswer Dashboard::cluster(const std::string&) {
  const ClusterSummary& now = summary();
  json::array brokers;
  for (const auto& [id, broker] : now.brokers)
    brokers.push_back(object_of(id, broker, ports_.last_endpoints));
  return json_answer({{"cluster_id", ports_.cluster_id},
                      {"broker", ports_.self.value},
                      {"version", version_text()},
                      {"controller", now.view->controller().value},
                      {"now_ms", ports_.wall_now().ms},
                      {"topics", now.view->topic_count()},
                      {"partitions", now.view->partition_count()},
                      {"leaderless", now.leaderless},
                      {"under_replicated", now.under_replicated},
                      {"under_min_isr", now.under_min_isr},
                      {"brokers", std::move(brokers)}});
}

AdminAnswer Dashboard::topics(const std::string& query) {
  PageQuery parameters(query);
  const size_t rows = parameters.limit();
  if (const auto name = parameters.text("topic")) return partitions_of(*name, rows);
  const bool rates_are_current = refresh_rates();
  const std::shared_ptr<const TopicRates> rates = [this] {
    MutexLock lock(mutex_);
    return rates_;
  }();
  const ClusterSummary& now = summary();
  const std::vector<const TopicSummary*> found =
      find_topics(now, parameters.text("search").value_or(""), *rates);
  json::array topics;
  for (size_t i = 0; i < std::min(found.size(), rows); ++i) {
    const auto rate = rates->find(found[i]->topic->name);
    topics.push_back(object_of(*found[i], rate == rates->end() ? nullptr : &rate->second));
  }
  return json_answer({{"total", now.topics.size()},
                      {"found", found.size()},
                      {"rates_are_incomplete", !rates_are_current},
                      {"topics", std::move(topics)}});
}

AdminAnswer Dashboard::partitions_of(const std::string& topic_name, size_t rows_max) const {
  const ClusterViewPtr view = ports_.view.get();
  const TopicView* topic = view->topic(topic_name);
  if (topic == nullptr) return error_page(404, "This broker knows no topic of that name.");
  std::vector<const PartitionView*> ordered;
  for (const PartitionView& each : topic->partitions) ordered.push_back(&each);
  std::ranges::stable_sort(ordered, {}, [&view](const PartitionView* each) {
    return std::make_pair(!is_leaderless(*view, *each), each->isr.size() >= each->replicas.size());
  });
  ordered.resize(std::min(ordered.size(), rows_max));
  json::array partitions;
  for (const PartitionView* partition : ordered) {
    const PartitionView& each = *partition;
    json::object made{{"partition", each.index.value},
                      {"leader", is_leaderless(*view, each) ? json::value(nullptr)
                                                            : json::value(each.leader.value)},
                      {"replicas", ids_of(each.replicas)},
                      {"isr", ids_of(each.isr)}};
    // These values come from this broker's replica.
    if (const PartitionPtr own =
            ports_.replicas != nullptr ? ports_.replicas->find(topic_name, each.index) : nullptr) {
      const Partition::State state = own->state();
      made["log_start"] = state.log_start.value;
      made["log_end"] = state.log_end.value;
      made["bytes"] = state.bytes;
    }
    partitions.push_back(std::move(made));
  }
  return json_answer({{"topic", topic_name},
                      {"topic_id", topic->id.str()},
                      {"total", topic->partitions.size()},
                      {"partitions", std::move(partitions)}});
}

bool Dashboard::refresh_rates() {
  const WallTime now = ports_.wall_now();
  if (!rates_asked_at_ || std::abs(now.ms - rates_asked_at_->ms) > kRatesRefreshed.to_millis()) {
    rates_asked_at_ = now;
    ports_.ask_figures(now, [this](const std::vector<BrokerFigures>& told) { keep_rates(told); });
  }
  MutexLock lock(mutex_);
  return complete_rates_at_ && now.ms - complete_rates_at_->ms < kRatesOutdated.to_millis();
}

void Dashboard::keep_rates(const std::vector<BrokerFigures>& told) {
  const auto rates = std::make_shared<TopicRates>();
  std::set<BrokerId> complete;
  for (const BrokerFigures& each : told) {
    if (each.is_responding && each.busiest_topics.size() < Traffic::kBusiestMax)
      complete.insert(each.broker);
    for (const Traffic::TopicRate& rate : each.busiest_topics) {
      Traffic::TopicRate& sum = (*rates)[rate.topic];
      sum.records += rate.records;
      sum.bytes += rate.bytes;
    }
  }
  const ClusterViewPtr view = ports_.view.get();
  const bool is_complete = std::ranges::all_of(
      view->brokers(), [&](const BrokerView& each) { return complete.contains(each.id); });
  const WallTime now = ports_.wall_now();
  MutexLock lock(mutex_);
  rates_ = rates;
  complete_rates_at_ = is_complete ? std::optional(now) : std::nullopt;
}

AdminAnswer Dashboard::history(const std::string& query) {
  const WallTime after{PageQuery(query).number("after").value_or(0)};
  std::vector<BrokerId> missing;
  for (const auto& [id, broker] : summary().brokers) missing.push_back(id);
  rates_asked_at_ = ports_.wall_now();
  const auto late = std::make_shared<LateAnswer>();
  ports_.ask_figures(after, [this, late, missing](const std::vector<BrokerFigures>& told) mutable {
    keep_rates(told);
    json::array brokers;
    for (const BrokerFigures& each : told) {
      std::optional<json::object> history = parse_json_object(each.history);
      if (!history) continue;
      (*history)["broker"] = each.broker.value;
      (*history)["is_responding"] = each.is_responding;
      brokers.push_back(std::move(*history));
      std::erase(missing, each.broker);
    }
    late->set(json_answer({{"interval_ms", MetricHistory::kInterval.to_millis()},
                           {"brokers", std::move(brokers)},
                           {"missing_brokers", ids_of(missing)}}));
  });
  return {.body = "", .late = late};
}

void Dashboard::add_to(std::map<std::string, AdminEndpoint::Page>& pages) {
  pages["/api/cluster"] = [this](const std::string& query) { return cluster(query); };
  pages["/api/topics"] = [this](const std::string& query) { return topics(query); };
  pages["/api/history"] = [this](const std::string& query) { return history(query); };
  for (const Asset& asset : dashboard_assets())
    pages[std::string(asset.path)] = [asset](const std::string&) {
      return AdminAnswer{200, std::string(asset.content_type), std::string(asset.content)};
    };
}

}  // namespace quokka
