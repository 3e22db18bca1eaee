// DescribeConfigs (key 32), versions 0-4: the settings of topics, of groups, of this broker, of all brokers (dynamic defaults), and this broker's log levels.
//
// Topics are read from ZooKeeper, so that a change is seen at once, by any broker; those that the view does not know are UNKNOWN_TOPIC_OR_PARTITION.
// A broker answers only for itself ("" stands for the settings of all brokers). No keys, or null, are all keys; unknown keys are left out. Version 1
// brought sources and synonyms in the place of is_default, which is always false, as in Kafka; version 3 types and documentation.
//
// Groups are read from ZooKeeper too, and need not exist. While group configs are not offered, a group without any is INVALID_REQUEST.
//
// A resource that is named twice, "01" beside "1" included, is described once, with the keys of both; Kafka describes it twice.
//
// One resource of an unknown type makes every resource INVALID_REQUEST. Client metrics exist in KRaft clusters only.
#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/config/config_entries.h"
#include "broker/config/configuration.h"
#include "broker/config/group_overrides.h"
#include "broker/config/kafka4_features.h"
#include "broker/config/loggers.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/gathering.h"
#include "broker/request/places.h"
#include "coord/configs/config_store.h"
#include "coord/configs/group_entities.h"
#include "coord/session/paced_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/describe_configs.h"

namespace quokka {

namespace describe_configs {
namespace {

struct Parts {
  const ConfigSnapshotPtr settings;
  const BrokerIdentity& identity;
  ViewHolder& view;
  Loop& coordination;
  PacedSession& session;
  ConfigStore& configs;
  Pool& pool;
  const Kafka4Features& kafka4;
  const Access access;
};

using Resource = DescribeConfigsRequest::DescribeConfigsResource;
using ResourceAnswer = DescribeConfigsResponse::DescribeConfigsResult;
using EntryAnswer = ResourceAnswer::DescribeConfigsResourceResult;

constexpr int8_t kTopic = 2, kBroker = 4, kBrokerLogger = 8, kClientMetrics = 16, kGroup = 32;
constexpr std::string_view kMalformed =
    "This most likely occurs because of a request being malformed by the client library or the message was sent to an incompatible broker. See the "
    "broker logs for more details.";

bool is_known_type(int8_t type) { return type == kTopic || type == kBroker || type == kBrokerLogger || type == kClientMetrics || type == kGroup; }

bool is_in_zookeeper(const Resource& resource) { return resource.resource_type == kTopic || resource.resource_type == kGroup; }

// Decimal, with an optional sign, as Java reads it.
std::optional<int32_t> broker_number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  return number_in<int32_t>(text);
}

Status check_broker(std::string_view name, BrokerId self, std::string_view expected) {
  const std::optional<int32_t> number = broker_number(name);
  if (!number) return invalid_request("Broker id must be an integer, but it is: " + std::string(name));
  if (*number == self.value) return {};
  return invalid_request("Unexpected broker id, expected " + std::to_string(self.value) + std::string(expected) + " but received " +
                         std::string(name));
}

// A request until it is answered: first what is told of each resource is gathered, on the loop of coordination, then the answer is put together on the pool.
class Description {
 public:
  Description(const Parts& parts, CallPtr call, Decoded<DescribeConfigsRequest> decoded)
      : parts_(parts), call_(std::move(call)), decoded_(std::move(decoded)), asked_(each_once(decoded_.request.resources)), told_(asked_.size()) {}

  static void gather(std::shared_ptr<Description> self) {
    Description& d = *self;
    const ClusterViewPtr view = d.parts_.view.get();
    const auto gathering = Gathering::begin(d.parts_.coordination, [self] { self->parts_.pool.run([self] { self->answer(); }); });
    for (size_t i = 0; i < d.asked_.size(); ++i) {
      const Resource& resource = *d.asked_[i].resource;
      if (!is_in_zookeeper(resource)) continue;
      Told& told = d.told_[i];
      const Result<znodes::ConfigEntity> entity = d.entity_of(resource, *view);
      if (!entity) {
        told.status = entity.error();
        continue;
      }
      d.parts_.configs.read(d.parts_.session, *entity, gathering->expect<Result<znodes::ConfigMap>>([&told](Result<znodes::ConfigMap> read) {
        if (read)
          told.overrides = *std::move(read);
        else
          told.status = read.error();
      }));
    }
    gathering->all_are_asked();
  }

 private:
  // A resource where it is first named, and the keys that are asked for wherever it is.
  struct Asked {
    const Resource* resource;
    std::optional<std::set<std::string_view>> keys;  // nullopt: all
  };
  // What was found out about one resource, and the memory that its part of the answer borrows from.
  struct Told {
    Status status;
    Properties overrides;  // of a topic or a group
    std::vector<ConfigEntry> entries;
    std::vector<EntryAnswer> answers;
    std::deque<std::vector<EntryAnswer::DescribeConfigsSynonym>> synonyms;
  };

  static std::vector<Asked> each_once(const Array<Resource>& resources) {
    std::vector<Asked> asked;
    Places<int8_t, std::string> places;
    for (const Resource& resource : resources) {
      const auto number = is_in_zookeeper(resource) ? std::nullopt : broker_number(resource.resource_name);
      const auto place = places.of(resource.resource_type, number ? std::to_string(*number) : std::string(resource.resource_name));
      if (place.is_new) asked.push_back({&resource, std::set<std::string_view>()});
      auto& keys = asked[place.index].keys;
      if (!resource.configuration_keys || resource.configuration_keys->empty()) keys.reset();
      else if (keys) keys->insert(resource.configuration_keys->begin(), resource.configuration_keys->end());
    }
    return asked;
  }

  Result<znodes::ConfigEntity> entity_of(const Resource& resource, const ClusterView& view) const {
    const std::string_view name = resource.resource_name;
    if (resource.resource_type == kGroup) {
      if (parts_.access.allows_group(name)) return entity_of_group(name);
      return Error{ErrorCode::GROUP_AUTHORIZATION_FAILED, "Group authorization failed."};
    }
    if (!parts_.access.allows_topic(name))
      return Error{ErrorCode::TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed."};
    if (const Status valid = validate_topic_name(name); !valid) return valid.error();
    if (view.topic(name) == nullptr) return Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ""};
    return znodes::ConfigEntity{znodes::ConfigType::topics, std::string(name), std::nullopt};
  }

  void describe(const Resource& resource, Told& told) const {
    if (!is_in_zookeeper(resource) && !parts_.access.allows_cluster()) {
      told.status = Error{ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."};
      return;
    }
    const std::string_view name = resource.resource_name;
    switch (resource.resource_type) {
      case kTopic:
        if (told.status.ok()) told.entries = describe_topic(told.overrides, parts_.settings->sources);
        return;
      case kGroup:
        if (told.status.ok() && told.overrides.empty() && !parts_.kafka4.offered.load())
          told.status = invalid_request(why_not_offered("group configs", parts_.kafka4.gate));
        if (!told.status.ok()) return;
        told.entries = describe_group(usable_group_overrides(told.overrides, parts_.settings->config),
                                      parts_.settings->sources);
        return;
      case kBroker:
        if (name.empty()) {
          told.entries = describe_broker_default(parts_.settings->sources);
          return;
        }
        told.status = check_broker(name, parts_.identity.id, " or empty string,");
        if (told.status.ok()) told.entries = describe_broker(parts_.settings->sources);
        return;
      case kBrokerLogger:
        told.status = name.empty() ? invalid_request("Broker id must not be empty") : check_broker(name, parts_.identity.id, "");
        if (told.status.ok()) told.entries = logger_entries();
        return;
      default:
        told.status = invalid_request("Config type client-metrics is only supported on KRaft clusters");
    }
  }

  static std::vector<ConfigEntry> logger_entries() {
    std::vector<ConfigEntry> entries;
    for (const auto& [logger, level] : logger_levels()) {
      ConfigEntry& entry = entries.emplace_back();
      entry.name = logger;
      entry.value = std::string(name(level));
      entry.source = ConfigSource::broker_logger;
    }
    return entries;
  }

  void fill(const Asked& asked, Told& told, ResourceAnswer& answer) const {
    for (const ConfigEntry& entry : told.entries) {
      if (asked.keys && !asked.keys->contains(entry.name)) continue;
      EntryAnswer& out = told.answers.emplace_back();
      out.name = entry.name;
      out.value = entry.value ? std::optional<std::string_view>(*entry.value) : std::nullopt;
      out.read_only = entry.read_only;
      out.config_source = static_cast<int8_t>(entry.source);
      out.is_sensitive = entry.sensitive;
      out.config_type = static_cast<int8_t>(entry.type);
      const bool logger = asked.resource->resource_type == kBrokerLogger;
      if (!logger && !decoded_.request.include_documentation) out.documentation = std::nullopt;
      else out.documentation = entry.documentation;
      if (!decoded_.request.include_synonyms) continue;
      auto& synonyms = told.synonyms.emplace_back();
      for (const ConfigEntry::Synonym& synonym : entry.synonyms) {
        const auto value = synonym.value ? std::optional<std::string_view>(*synonym.value) : std::nullopt;
        synonyms.push_back({synonym.name, value, static_cast<int8_t>(synonym.source)});
      }
      out.synonyms = synonyms;
    }
    answer.configs = told.answers;
  }

  void answer() {
    DescribeConfigsResponse response;
    std::vector<ResourceAnswer> results(told_.size());
    for (size_t i = 0; i < told_.size(); ++i) {
      const Resource& resource = *asked_[i].resource;
      Told& told = told_[i];
      describe(resource, told);
      results[i].resource_type = resource.resource_type;
      results[i].resource_name = resource.resource_name;
      if (told.status.ok()) {
        fill(asked_[i], told, results[i]);
      } else {
        results[i].error_code = told.status.code();
        results[i].error_message = told.status.error().message;
      }
    }
    response.results = results;
    reply(std::move(call_), response);
  }

  const Parts parts_;
  CallPtr call_;
  const Decoded<DescribeConfigsRequest> decoded_;
  const std::vector<Asked> asked_;
  std::vector<Told> told_;
};

void refuse_all(CallPtr call, const DescribeConfigsRequest& request) {
  DescribeConfigsResponse response;
  std::vector<ResourceAnswer> results;
  Places<int8_t, std::string_view> places;
  for (const Resource& resource : request.resources) {
    if (!places.of(resource.resource_type, resource.resource_name).is_new) continue;
    ResourceAnswer& result = results.emplace_back();
    result.error_code = ErrorCode::INVALID_REQUEST;
    result.error_message = kMalformed;
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
  }
  response.results = results;
  reply(std::move(call), response);
}

void handle(CallPtr call, Decoded<DescribeConfigsRequest> decoded, const Configuration& configuration, const BrokerIdentity& identity,
            ViewHolder& view, Loop& coordination, PacedSession& session, ConfigStore& configs, Pool& pool, const Kafka4Features& kafka4,
            const Access& access) {
  const Parts parts{configuration.get(), identity, view, coordination, session, configs, pool, kafka4, access};
  const auto& resources = decoded.request.resources;
  if (!std::all_of(resources.begin(), resources.end(), [](const Resource& resource) { return is_known_type(resource.resource_type); }))
    return refuse_all(std::move(call), decoded.request);
  // A small request must not wait behind listings. It may not need ZooKeeper, and BrokerRecognition
  // sends one with a short timeout.
  constexpr size_t kListingResourcesMin = 100;
  const bool is_listing = resources.size() >= kListingResourcesMin;
  Call& listing = *call;
  Task gather = [description = std::make_shared<Description>(parts, std::move(call), std::move(decoded))] { Description::gather(description); };
  if (is_listing) list_from_zookeeper(listing, coordination, std::move(gather));
  else coordination.post(std::move(gather));
}

}  // namespace
}  // namespace describe_configs

void handle_describe_configs(Services& services, CallPtr call) { run_handler(&describe_configs::handle, services, std::move(call)); }

}  // namespace quokka
