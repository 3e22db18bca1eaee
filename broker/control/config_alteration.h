// The code that AlterConfigs and IncrementalAlterConfigs share. They change the configs of topics,
// of groups, of this broker and of all brokers, and this broker's log levels. The changes to one
// resource are applied all together or not at all.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/config/setting_changes.h"
#include "broker/config/tiering_rules.h"
#include "broker/request/gathering.h"
#include "broker/request/reply.h"
#include "broker/security/audited_changes.h"
#include "broker/security/authorizer.h"
#include "broker/subsystem/services.h"
#include "coord/session/paced_session.h"
#include "protocol/base/result.h"

namespace quokka {

// The values are those of the wire protocol.
enum class ConfigResource : int8_t {
  topic = 2,
  broker = 4,
  broker_logger = 8,
  client_metrics = 16,
  group = 32
};

struct ConfigAlteration {
  int8_t type = 0;  // a ConfigResource, or any other value that the client sent
  std::string name;
  std::vector<SettingChange> changes;
  std::vector<std::string> keys_without_value;  // keys whose operation needs a value but has none
  bool replaces = false;  // true for AlterConfigs, which removes the configs that it does not name

  bool is_of_group() const { return type == static_cast<int8_t>(ConfigResource::group); }
};

// Validates and applies the alteration of one resource, and logs it in the audit log. It is used on
// the coordination loop.
class ConfigAlterer {
 public:
  struct Parts {
    const Configuration& configuration;
    const BrokerIdentity& identity;
    ViewHolder& view;
    Loop& coordination;
    PacedSession& session;
    const Kafka4Features& kafka4;
    const TieringGate& tiering;
    ConfigStore& store;
  };
  ConfigAlterer(const Parts& parts, Requester requester)
      : parts_(parts), requester_(std::move(requester)) {}

  // `done` runs on the coordination loop. Errors have Kafka's codes, and name the key, its value
  // and the allowed values.
  void alter(const ConfigAlteration& wanted, bool check_only, Function<void(Status)> done) const;

  // Performs the alterations of groups whose outcome is still OK, from `first` on. They run one
  // after another, so that each is checked against the limits with the previous ones stored. This
  // object and both vectors must live until `done` is called.
  void alter_groups(const std::vector<ConfigAlteration>& wanted, size_t first, bool check_only,
                    std::vector<Status>& outcomes, Function<void(Status)> done) const;

 private:
  void alter_topic(const ConfigAlteration& wanted, bool check_only,
                   Function<void(Status)> done) const;
  void alter_group(const ConfigAlteration& wanted, bool check_only,
                   Function<void(Status)> done) const;
  void alter_brokers(const ConfigAlteration& wanted, bool check_only,
                     Function<void(Status)> done) const;
  // `tiered` is empty unless the alteration may change log.cleanup.policy.
  void write_brokers(const ConfigAlteration& wanted, const TieredTopics& tiered, bool check_only,
                     Function<void(Status)> done) const;
  Status alter_loggers(const ConfigAlteration& wanted, bool check_only) const;
  void change_logger(const SettingChange& change) const;
  Status check_is_this_broker(const std::string& name) const;

  const Parts parts_;
  const Requester requester_;
};

// Returns one status for each alteration: INVALID_REQUEST if the request names its resource twice,
// otherwise OK.
std::vector<Status> refuse_repeated(const std::vector<ConfigAlteration>& wanted);

// Sets an authorization error as the outcome of each alteration that the client is denied.
void refuse_denied(const Access& access, const std::vector<ConfigAlteration>& wanted,
                   std::vector<Status>& outcomes);

// Performs the alterations and sends the response. M and R are the request and response types of
// one of the two APIs.
template <class R, class M>
void alter_configs_and_reply(CallPtr call, Decoded<M> decoded, std::vector<ConfigAlteration> wanted,
                             const Access& access, const ConfigAlterer::Parts& parts) {
  struct Alteration {
    CallPtr call;
    Decoded<M> decoded;
    std::vector<ConfigAlteration> wanted;
    std::vector<Status> outcomes;
    ConfigAlterer alterer;
  };
  std::vector<Status> outcomes = refuse_repeated(wanted);
  refuse_denied(access, wanted, outcomes);
  ConfigAlterer alterer(parts, requester_of(*call));
  auto self = std::make_shared<Alteration>(Alteration{std::move(call), std::move(decoded),
                                                      std::move(wanted), std::move(outcomes),
                                                      std::move(alterer)});
  parts.coordination.post([self, &loop = parts.coordination] {
    const auto gathering = Gathering::begin(loop, [self] {
      std::vector<typename R::AlterConfigsResourceResponse> answers(self->wanted.size());
      for (size_t i = 0; i < answers.size(); ++i) {
        answers[i].resource_type = self->wanted[i].type;
        answers[i].resource_name = self->wanted[i].name;
        answers[i].error_message = std::nullopt;
        if (self->outcomes[i].ok()) continue;
        answers[i].error_code = self->outcomes[i].code();
        answers[i].error_message = self->outcomes[i].error().message;
      }
      R response;
      response.responses = answers;
      reply(std::move(self->call), response);
    });
    for (size_t i = 0; i < self->wanted.size(); ++i)
      if (self->outcomes[i].ok() && !self->wanted[i].is_of_group())
        self->alterer.alter(self->wanted[i], self->decoded.request.validate_only,
                            gathering->template expect<Status>(
                                [self, i](Status done) { self->outcomes[i] = std::move(done); }));
    self->alterer.alter_groups(self->wanted, 0, self->decoded.request.validate_only, self->outcomes,
                               gathering->template expect<Status>([self](const Status&) {}));
    gathering->all_are_asked();
  });
}

}  // namespace quokka
