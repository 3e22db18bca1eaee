#include "broker/dashboard/broker_page.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value_from.hpp>
#include <map>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "broker/dashboard/page_format.h"
#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"

namespace quokka {
namespace {

namespace json = boost::json;

struct HostedTopic {
  std::string_view name;
  size_t replicas = 0, leaders = 0, out_of_sync = 0;
  std::optional<int64_t> bytes{};
};

// The facts for one response. The loop collects them, and then the pool formats them.
class BrokerPage {
 public:
  BrokerPage(ClusterViewPtr view, BrokerId id, size_t rows_max)
      : view_(std::move(view)),
        id_(id),
        rows_max_(rows_max),
        log_dirs_error_("Broker " + std::to_string(id.value) +
                        (view_->is_live(id) ? " did not respond in time." : " is down.")) {}

  void take_registration(const std::string& znode) {
    if (Result<znodes::Broker> parsed = znodes::parse_broker(id_, znode); parsed)
      registration_ = *std::move(parsed);
  }
  void take_log_dirs(const Result<const DescribeLogDirsResponse*>& response);
  AdminAnswer format() const;

 private:
  std::vector<HostedTopic> hosted_topics() const;
  void add_registration(json::object& page) const;

  const ClusterViewPtr view_;
  const BrokerId id_;
  const size_t rows_max_;

  std::optional<znodes::Broker> registration_;
  std::optional<json::array> log_dirs_;
  std::string log_dirs_error_;
  std::map<std::string, int64_t, std::less<>> bytes_by_topic_;
};

void BrokerPage::take_log_dirs(const Result<const DescribeLogDirsResponse*>& response) {
  log_dirs_error_ = response ? "" : response.error().message;
  if (!response) return;
  log_dirs_.emplace();
  for (const auto& directory : (*response)->results) {
    int64_t bytes = 0, replicas = 0;
    for (const auto& topic : directory.topics) {
      if (topic.partitions.empty()) continue;
      int64_t topic_bytes = 0;
      for (const auto& each : topic.partitions) topic_bytes += each.partition_size;
      bytes_by_topic_[std::string(topic.name)] += topic_bytes;
      bytes += topic_bytes;
      replicas += std::ssize(topic.partitions);
    }
    const bool is_offline = directory.error_code != ErrorCode::NONE;
    const auto if_known = [is_offline](int64_t number) {
      return is_offline || number < 0 ? json::value(nullptr) : json::value(number);
    };
    log_dirs_->push_back(json::object{{"path", std::string(directory.log_dir)},
                                      {"is_offline", is_offline},
                                      {"total_bytes", if_known(directory.total_bytes)},
                                      {"usable_bytes", if_known(directory.usable_bytes)},
                                      {"bytes", if_known(bytes)},
                                      {"replicas", if_known(replicas)}});
  }
}

std::vector<HostedTopic> BrokerPage::hosted_topics() const {
  std::vector<HostedTopic> topics;
  const bool is_live = view_->is_live(id_);
  view_->for_each_topic([&](const TopicView& topic) {
    HostedTopic hosted{topic.name};
    for (const PartitionView& each : topic.partitions) {
      if (!std::ranges::contains(each.replicas, id_)) continue;
      ++hosted.replicas;
      if (is_live && each.leader == id_) ++hosted.leaders;
      // The last member of an ISR stays in it when its broker or its disk fails.
      if (!is_live || !std::ranges::contains(each.isr, id_) ||
          std::ranges::contains(each.offline_replicas, id_))
        ++hosted.out_of_sync;
    }
    if (const auto size = bytes_by_topic_.find(topic.name); size != bytes_by_topic_.end())
      hosted.bytes = size->second;
    if (hosted.replicas > 0) topics.push_back(hosted);
  });
  std::ranges::sort(topics, {}, [](const HostedTopic& each) {
    return std::tuple(each.out_of_sync == 0, -each.bytes.value_or(0), each.name);
  });
  return topics;
}

void BrokerPage::add_registration(json::object& page) const {
  for (const char* field : {"is_quokka", "registered_ms", "rack"}) page[field] = nullptr;
  json::array addresses;
  if (const BrokerView* const live = view_->broker(id_)) {
    page["rack"] = json::value_from(live->rack);
    for (const Endpoint& each : live->endpoints)
      addresses.push_back(
          json::object{{"listener", each.listener}, {"host", each.host}, {"port", each.port}});
  }
  page["addresses"] = std::move(addresses);
  if (!registration_) return;
  // The registrations of earlier Quokka releases have has_consumer_protocol, but not is_quokka.
  page["is_quokka"] = registration_->is_quokka || registration_->has_consumer_protocol;
  if (registration_->timestamp.ms > 0) page["registered_ms"] = registration_->timestamp.ms;
}

AdminAnswer BrokerPage::format() const {
  const bool is_live = view_->is_live(id_);
  const std::vector<HostedTopic> topics = hosted_topics();
  if (!is_live && topics.empty())
    return error_page(404, "No broker with that id is registered or has replicas.");
  json::array rows;
  for (const HostedTopic& each : topics) {
    if (rows.size() == rows_max_) break;
    rows.push_back(json::object{{"topic", std::string(each.name)},
                                {"replicas", each.replicas},
                                {"leaders", each.leaders},
                                {"out_of_sync", each.out_of_sync},
                                {"bytes", json::value_from(each.bytes)}});
  }
  json::object page{{"broker", id_.value},
                    {"is_live", is_live},
                    {"is_controller", is_live && view_->controller() == id_},
                    {"is_incomplete", !log_dirs_ || !registration_},
                    {"log_dirs_error", log_dirs_error_},
                    {"topics_total", topics.size()}};
  page["log_dirs"] = nullptr;
  if (log_dirs_) page["log_dirs"] = *log_dirs_;
  page["topics"] = std::move(rows);
  add_registration(page);
  return json_page(json::serialize(page));
}

}  // namespace

void serve_broker_page(ClusterQueries& queries, const std::string& query,
                       const std::shared_ptr<LateAnswer>& response) {
  PageQuery parameters(query);
  const BrokerId id(parameters.required_id("broker"));
  const size_t rows_max = parameters.limit();
  if (!parameters.error().empty()) return response->set(error_page(400, parameters.error()));
  const PagePorts& ports = queries.ports();
  const ClusterViewPtr view = ports.view.get();

  const auto page = std::make_shared<BrokerPage>(view, id, rows_max);
  const auto gathering = Gathering::begin(ports.loop, [&ports, page, response] {
    ports.pool.run([page, response] { response->set(page->format()); });
  });
  gathering->end_within(ClusterQueries::kTimeout);
  if (view->is_live(id)) {
    queries.describe_log_dirs(id, gathering,
                              [page](const auto& log_dirs) { page->take_log_dirs(log_dirs); });
    queries.read_znode(znodes::broker_path(id), *gathering,
                       [page](const std::string& znode) { page->take_registration(znode); });
  }
  gathering->all_are_asked();
}

}  // namespace quokka
