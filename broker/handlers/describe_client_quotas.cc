// DescribeClientQuotas (key 48), versions 0-1: returns the quotas in ZooKeeper for users, client
// ids, pairs of both, and IP addresses (KIP-546).
//
// Each component of the filter has an entity type, and matches one name, the default, or any name.
// Without `strict`, entities that have additional types match too. Errors apply to the whole
// request, as in Kafka: INVALID_REQUEST, UNSUPPORTED_VERSION for an unknown entity type, and
// UNKNOWN_SERVER_ERROR for an unknown match type.
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/quota/quota_entity.h"
#include "broker/request/gathering.h"
#include "coord/configs/config_store.h"
#include "coord/session/paced_session.h"
#include "protocol/messages/describe_client_quotas.h"

namespace quokka {

namespace describe_client_quotas {
namespace {

using Entry = DescribeClientQuotasResponse::EntryData;

enum class Match : int8_t { exact = 0, the_default = 1, any = 2 };

struct Component {
  Match match = Match::any;
  std::string name{};  // for an exact match
};
using Filter = std::map<std::string, Component, std::less<>>;  // by entity type

Result<Filter> filter_of(const DescribeClientQuotasRequest& request) {
  for (const auto& component : request.components) {
    const bool is_known = component.match_type >= 0 && component.match_type <= 2;
    if (!is_known || (component.match_type == 0 && !component.match))
      return Error{
          ErrorCode::UNKNOWN_SERVER_ERROR,
          "There is no match type " + std::to_string(component.match_type) + " without a name"};
  }
  Filter filter;
  for (const auto& component : request.components) {
    const std::string type(component.entity_type);
    if (type.empty())
      return Error{ErrorCode::INVALID_REQUEST, "Unexpected empty filter component entity type"};
    if (type != kQuotaUser && type != kQuotaClientId && type != kQuotaIp)
      return Error{ErrorCode::UNSUPPORTED_VERSION,
                   "Custom entity type '" + type + "' not supported"};
    if (!filter
             .emplace(type, Component{static_cast<Match>(component.match_type),
                                      std::string(component.match.value_or(""))})
             .second)
      return Error{ErrorCode::INVALID_REQUEST,
                   "Duplicate " + type + " filter component entity type"};
  }
  if (filter.contains(kQuotaIp) && filter.size() > 1)
    return Error{ErrorCode::INVALID_REQUEST,
                 "Invalid entity filter component combination, IP filter component should not be "
                 "used with user or clientId filter component."};
  return filter;
}

bool matches(const Filter& filter, bool strict, const QuotaEntity& entity) {
  for (const auto& [type, component] : filter) {
    const auto part = entity.find(type);
    if (part == entity.end()) return false;
    if (component.match == Match::exact && part->second != component.name) return false;
    if (component.match == Match::the_default && part->second) return false;
  }
  return !strict || entity.size() == filter.size();
}

struct Request {
  CallPtr call;
  bool strict;
  Filter filter;
  Status status{};
  std::vector<std::pair<QuotaEntity, Quotas>> found{};
};

void answer(Request& request) {
  DescribeClientQuotasResponse response;
  std::vector<Entry> entries(request.found.size());
  std::vector<std::vector<Entry::EntityData>> entities(entries.size());
  std::vector<std::vector<Entry::ValueData>> values(entries.size());
  for (size_t i = 0; i < entries.size(); ++i) {
    for (const auto& [type, name] : request.found[i].first)
      entities[i].push_back({type, name ? std::optional<std::string_view>(*name) : std::nullopt});
    for (const auto& [key, value] : request.found[i].second) values[i].push_back({key, value});
    entries[i].entity = entities[i];
    entries[i].values = values[i];
  }
  response.entries = Array(entries);
  if (!request.status.ok()) {
    response.error_code = request.status.code();
    response.error_message = request.status.error().message;
    response.entries = std::nullopt;
  }
  reply(std::move(request.call), response);
}

void take(Request& request, const Result<ConfigStore::Configs>& read) {
  if (!read) {
    request.status = read.error();
    return;
  }
  for (const auto& [path, settings] : *read) {
    const Result<znodes::ConfigEntity> znode = znodes::parse_entity_path(path);
    const std::optional<QuotaEntity> entity = znode ? quota_entity(*znode) : std::nullopt;
    if (!settings || !entity || !matches(request.filter, request.strict, *entity)) continue;
    if (Quotas quotas = quotas_in(*settings); !quotas.empty())
      request.found.emplace_back(*entity, std::move(quotas));
  }
}

void gather(const std::shared_ptr<Request>& request, Loop& coordination, PacedSession& session,
            ConfigStore& configs) {
  const auto gathering = Gathering::begin(coordination, [request] { answer(*request); });
  for (const znodes::ConfigType type :
       {znodes::ConfigType::users, znodes::ConfigType::clients, znodes::ConfigType::ips})
    configs.load(
        session, type,
        gathering->expect<Result<ConfigStore::Configs>>(
            [request](const Result<ConfigStore::Configs>& read) { take(*request, read); }));
  gathering->all_are_asked();
}

void respond_denied(CallPtr call, Decoded<DescribeClientQuotasRequest>, ErrorCode error) {
  Request request{std::move(call), false, {}, Error{error, "Cluster authorization failed."}};
  answer(request);
}

void handle(CallPtr call, Decoded<DescribeClientQuotasRequest> decoded, Loop& coordination,
            PacedSession& session, ConfigStore& configs) {
  Result<Filter> filter = filter_of(decoded.request);
  auto request = std::make_shared<Request>(
      Request{std::move(call), decoded.request.strict, filter ? *filter : Filter()});
  if (!filter) {
    request->status = filter.error();
    return answer(*request);
  }
  list_from_zookeeper(*request->call, coordination, [request, &coordination, &session, &configs] {
    gather(request, coordination, session, configs);
  });
}

}  // namespace
}  // namespace describe_client_quotas

void handle_describe_client_quotas(Services& services, CallPtr call) {
  run_handler(&describe_client_quotas::handle, services, std::move(call),
              &describe_client_quotas::respond_denied);
}

}  // namespace quokka
