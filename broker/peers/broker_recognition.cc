#include "broker/peers/broker_recognition.h"

#include <boost/algorithm/string/case_conv.hpp>
#include <utility>

#include "coord/znodes/broker.h"
#include "coord/znodes/paths.h"
#include "protocol/base/ip_address.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"
#include "protocol/messages/describe_configs.h"

namespace quokka {
namespace {

constexpr int8_t kBrokerResourceType = 4;
constexpr int16_t kDescribeConfigsVersion = 1;  // Kafka 1.1 and later
constexpr size_t kDescribeConfigsBytesMax = 1 << 20;
constexpr std::string_view kInterBrokerKey = "inter.broker.listener.name",
                           kProtocolKey = "security.inter.broker.protocol",
                           kControlPlaneKey = "control.plane.listener.name";

Result<std::set<std::string>> listeners_in(const Result<Answer<DescribeConfigsResponse>>& answer) {
  if (!answer) return answer.error();
  const auto& results = answer->message.results;
  const ErrorCode error = results.empty() ? ErrorCode::UNKNOWN_SERVER_ERROR : results[0].error_code;
  if (error != ErrorCode::NONE) return Error{error, std::string(name(error))};
  const auto value_of = [&](std::string_view key) {
    for (const auto& config : results[0].configs)
      if (config.name == key && config.value)
        return boost::to_upper_copy(std::string(trimmed(*config.value)));
    return std::string();
  };
  const std::string inter_broker = value_of(kInterBrokerKey);
  std::set<std::string> listeners{inter_broker.empty() ? value_of(kProtocolKey) : inter_broker,
                                  value_of(kControlPlaneKey)};
  listeners.erase("");
  return listeners;
}

// The source addresses that a broker at `resolved` can have.
std::set<std::string> source_addresses(const Addresses& resolved) {
  std::set<std::string> sources;
  for (const std::string& each : resolved) {
    const std::string address = canonical_ip_address(each).value_or(each);
    sources.insert(address);
    // Connections over loopback come from these two, whichever address the broker listens on.
    if (address.starts_with("127.") || address == "::1") sources.insert({"127.0.0.1", "::1"});
  }
  return sources;
}

}  // namespace

struct BrokerRecognition::Survey {
  Survey(const Ports& ports, LinkSettings link)
      : client(ports.loop, ports.streams, view, std::move(link)) {}

  size_t pending_steps = 0;
  ClusterUpdate unknown;  // the brokers whose listeners are requested
  ViewHolder view;
  BrokerClient client;
  std::set<BrokerEpoch> registrations;
};

BrokerRecognition::BrokerRecognition(Settings settings, Ports ports)
    : settings_(std::move(settings)), ports_(ports), resolver_(ports.loop, ports.lookups) {}

BrokerRecognition::~BrokerRecognition() = default;

void BrokerRecognition::check(std::string listener, std::string address, Verdict verdict) {
  Check check{std::move(listener), std::move(address), std::move(verdict)};
  if (is_closed_) return check.verdict(false);
  if (matches(check)) return check.verdict(true);
  if (current_.size() + next_.size() >= kWaitingMax) return check.verdict(false);
  next_.push_back(std::move(check));
  if (!timer_.is_pending()) begin_survey();
}

void BrokerRecognition::close() {
  is_closed_ = true;
  for (Check& check : std::exchange(current_, {})) check.verdict(false);
  for (Check& check : std::exchange(next_, {})) check.verdict(false);
}

// Wraps a callback of the current survey. The callback does nothing after a timeout, and the last
// one ends the survey.
template <class Step>
auto BrokerRecognition::survey_step(Step step) {
  ++survey_->pending_steps;
  return scope_.bind([this, step = std::move(step)](auto&&... results) {
    step(std::forward<decltype(results)>(results)...);
    // The survey ends later, because its client may be calling.
    if (--survey_->pending_steps == 0) timer_.call_after(Duration(), [this] { end_survey(); });
  });
}

void BrokerRecognition::begin_survey() {
  current_ = std::exchange(next_, {});
  LinkSettings link = settings_.link;
  link.response_bytes_max = kDescribeConfigsBytesMax;
  survey_ = std::make_unique<Survey>(ports_, std::move(link));
  timer_.call_after(kSurveyTimeout, [this] { end_survey(); });
  ports_.session.get_children(
      std::string(znodes::kBrokerIds), Watch::no,
      survey_step([this](ZkOutcome, const std::vector<std::string>& children, const ZnodeStat&) {
        for (const std::string& child : children)
          if (const auto id = number_in<int32_t>(child); id && *id != settings_.self.value)
            read_registration(BrokerId(*id));
      }));
}

void BrokerRecognition::read_registration(BrokerId id) {
  ports_.session.get(
      std::string(znodes::kBrokerIds) + "/" + std::to_string(id.value), Watch::no,
      survey_step([this, id](ZkOutcome outcome, const ZnodeData& json, const ZnodeStat& stat) {
        if (outcome != ZkOutcome::ok) return;
        const Result<znodes::Broker> registered = znodes::parse_broker(id, json.value_or(""));
        if (!registered) return;
        const BrokerView broker{id, registered->endpoints, std::nullopt, BrokerEpoch(stat.czxid)};
        survey_->registrations.insert(broker.registration);
        const auto known = listeners_of_.find(broker.registration);
        if (known == listeners_of_.end()) return ask_for_listeners(broker);
        resolve_hosts(broker, known->second);
      }));
}

void BrokerRecognition::ask_for_listeners(const BrokerView& broker) {
  survey_->unknown.brokers.push_back(broker);
  survey_->view.apply(survey_->unknown);
  if (!survey_->client.has_route(broker.id))
    return log_warn_every(Duration::seconds(60),
                          "Cannot find out which listeners broker {} uses, because it does not "
                          "advertise {}. Add a listener to all brokers before any of them uses it",
                          broker.id, settings_.link.listener);

  const std::string id = std::to_string(broker.id.value);
  const std::vector<std::string_view> keys{kInterBrokerKey, kProtocolKey, kControlPlaneKey};
  const std::vector<DescribeConfigsRequest::DescribeConfigsResource> resources{
      {kBrokerResourceType, id, Array<std::string_view>(keys)}};
  DescribeConfigsRequest request;
  request.resources = resources;
  survey_->client.send<DescribeConfigsResponse>(
      broker.id, request, {kDescribeConfigsVersion},
      survey_step([this, broker](const Result<Answer<DescribeConfigsResponse>>& answer) {
        const Result<ListenerNames> listeners = listeners_in(answer);
        if (!listeners)
          return log_warn_every(Duration::seconds(60),
                                "Cannot find out which listeners broker {} uses, so its requests "
                                "on listeners for clients are rejected. DescribeConfigs failed: {}",
                                broker.id, listeners.error().message);
        listeners_of_[broker.registration] = *listeners;
        resolve_hosts(broker, *listeners);
      }));
}

// A machine with several networks may connect from the address of any of its listeners.
void BrokerRecognition::resolve_hosts(const BrokerView& broker, const ListenerNames& listeners) {
  for (const std::string& listener : listeners) addresses_.try_emplace(listener);
  if (!settings_.checks_address) return accept_matches();
  std::set<std::string> hosts;
  for (const Endpoint& endpoint : broker.endpoints) hosts.insert(endpoint.host);
  for (const std::string& host : hosts)
    resolver_.resolve(host, survey_step([this, listeners](const Result<Addresses>& resolved) {
                        if (!resolved) return;
                        for (const std::string& listener : listeners)
                          addresses_[listener].merge(source_addresses(*resolved));
                        accept_matches();
                      }));
}

bool BrokerRecognition::matches(const Check& check) const {
  const auto found = addresses_.find(check.listener);
  return found != addresses_.end() &&
         (!settings_.checks_address || found->second.contains(check.address));
}

void BrokerRecognition::accept_matches() {
  for (std::vector<Check>* waiting : {&current_, &next_})
    for (Check& check : std::exchange(*waiting, {})) {
      if (matches(check))
        check.verdict(true);
      else
        waiting->push_back(std::move(check));
    }
}

void BrokerRecognition::end_survey() {
  scope_.restart();
  const std::unique_ptr<Survey> survey = std::move(survey_);
  std::erase_if(listeners_of_,
                [&](const auto& each) { return !survey->registrations.contains(each.first); });
  timer_.call_after(kSurveyPause, [this] {
    addresses_.clear();
    if (!next_.empty()) begin_survey();
  });
  for (Check& check : std::exchange(current_, {})) {
    if (addresses_.contains(check.listener))
      log_warn_every_for(check.address, Duration::seconds(60),
                         "Rejected an inter-broker request from {} on listener {}: some brokers "
                         "use this listener, but none of them advertises that address. If the "
                         "sender is a broker, add a listener that advertises its source address",
                         check.address, check.listener);
    check.verdict(false);
  }
}

}  // namespace quokka
