// AlterClientQuotas (key 49), versions 0-1: sets and removes the quotas of users, client ids, pairs
// of both, and IP addresses (KIP-546). The changes take effect at once on all brokers.
//
// INVALID_REQUEST is reported per entity. An entity that is named twice appears once in the
// response, and its last changes apply. Version 1 is flexible.
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/quota/quota_entity.h"
#include "broker/request/gathering.h"
#include "broker/security/audited_changes.h"
#include "coord/configs/config_store.h"
#include "coord/session/paced_session.h"
#include "protocol/messages/alter_client_quotas.h"

namespace quokka {

namespace alter_client_quotas {
namespace {

using Entry = AlterClientQuotasResponse::EntryData;

struct Alteration {
  std::vector<QuotaChange> changes;
  Status outcome{};
};

struct Request {
  Requester requester;
  CallPtr call;
  Decoded<AlterClientQuotasRequest> decoded;
  std::map<QuotaEntity, Alteration> alterations{};
};

void answer(Request& request) {
  std::vector<Entry> entries;
  std::vector<std::vector<Entry::EntityData>> entities(request.alterations.size());
  for (const auto& [entity, alteration] : request.alterations) {
    std::vector<Entry::EntityData>& parts = entities[entries.size()];
    for (const auto& [type, name] : entity)
      parts.push_back({type, name ? std::optional<std::string_view>(*name) : std::nullopt});
    Entry& entry = entries.emplace_back();
    entry.error_code = alteration.outcome.ok() ? ErrorCode::NONE : alteration.outcome.code();
    entry.error_message = alteration.outcome.ok()
                              ? std::nullopt
                              : std::optional<std::string_view>(alteration.outcome.error().message);
    entry.entity = parts;
  }
  AlterClientQuotasResponse response;
  response.entries = entries;
  reply(std::move(request.call), response);
}

std::shared_ptr<Request> request_of(CallPtr call, Decoded<AlterClientQuotasRequest> decoded) {
  auto request =
      std::make_shared<Request>(Request{requester_of(*call), std::move(call), std::move(decoded)});
  for (const auto& entry : request->decoded.request.entries) {
    QuotaEntity entity;
    for (const auto& part : entry.entity)
      entity[std::string(part.entity_type)] =
          part.entity_name ? std::optional(std::string(*part.entity_name)) : std::nullopt;
    std::vector<QuotaChange>& changes = request->alterations[entity].changes;
    changes.clear();
    for (const auto& op : entry.ops)
      changes.push_back({std::string(op.key), op.remove ? std::nullopt : std::optional(op.value)});
  }
  return request;
}

void respond_denied(CallPtr call, Decoded<AlterClientQuotasRequest> decoded, ErrorCode error) {
  const auto request = request_of(std::move(call), std::move(decoded));
  for (auto& [entity, alteration] : request->alterations)
    alteration.outcome = Error{error, "Cluster authorization failed."};
  answer(*request);
}

void handle(CallPtr call, Decoded<AlterClientQuotasRequest> decoded, Loop& coordination,
            PacedSession& session, ConfigStore& configs) {
  const auto request = request_of(std::move(call), std::move(decoded));
  coordination.post([request, &coordination, &session, &configs] {
    const auto gathering = Gathering::begin(coordination, [request] { answer(*request); });
    for (auto& [entity, alteration] : request->alterations) {
      const Result<znodes::ConfigEntity> znode = znode_of(entity);
      if (!znode) {
        alteration.outcome = znode.error();
        continue;
      }
      const auto edit = [&entity = entity, &changes = alteration.changes, request](
                            const Result<znodes::ConfigMap>& now) -> Result<znodes::ConfigMap> {
        if (!now) return now.error();
        return apply_quota_changes(entity, *now, changes);
      };
      auto done = gathering->expect<Status>(
          [&outcome = alteration.outcome, request](Status status) { outcome = std::move(status); });
      const bool check_only = request->decoded.request.validate_only;
      change_config_for(
          request->requester, session, *znode, edit, check_only,
          [&session, &configs, znode = *znode, done = std::move(done)](Status status) mutable {
            // Read the quota back, so that it is in effect here before the response
            // is sent.
            configs.read(
                session, znode,
                [done = std::move(done), status = std::move(status)](
                    const Result<znodes::ConfigMap>&) mutable { done(std::move(status)); });
          });
    }
    gathering->all_are_asked();
  });
}

}  // namespace
}  // namespace alter_client_quotas

void handle_alter_client_quotas(Services& services, CallPtr call) {
  run_handler(&alter_client_quotas::handle, services, std::move(call),
              &alter_client_quotas::respond_denied);
}

}  // namespace quokka
