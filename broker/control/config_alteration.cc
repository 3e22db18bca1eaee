#include "broker/control/config_alteration.h"

#include <algorithm>
#include <optional>
#include <set>

#include "broker/config/group_overrides.h"
#include "broker/config/kafka4_features.h"
#include "broker/config/loggers.h"
#include "broker/config/stored_settings.h"
#include "broker/config/topic_settings.h"
#include "broker/control/tiered_topics.h"
#include "broker/request/places.h"
#include "broker/security/stored_passwords.h"
#include "coord/configs/config_writer.h"
#include "coord/configs/group_entities.h"
#include "coord/registration/tiering_gate.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/log.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

bool names_a_key_twice(const std::vector<SettingChange>& changes) {
  std::set<std::string_view> keys;
  return !std::all_of(changes.begin(), changes.end(),
                      [&](const SettingChange& change) { return keys.insert(change.key).second; });
}

// `kept` has the configs that remain even if the request replaces all configs.
Result<Properties> changed(SettingsOf whose, const ConfigAlteration& wanted,
                           const Result<znodes::ConfigMap>& now, const Properties& kept = {}) {
  if (wanted.replaces) return apply_changes(whose, kept, wanted.changes);
  if (!now) return now.error();
  return apply_changes(whose, *now, wanted.changes);
}

// Returns the stored configs that are not in effect, and that DescribeConfigs therefore does not
// show. A client that replaces all configs has read them with DescribeConfigs, and cannot have
// meant to remove these.
Properties hidden_settings(SettingsOf whose, const Properties& fixed, BrokerId self,
                           const OpenedSettings& opened) {
  StoredSettings stored;
  (whose == SettingsOf::broker ? stored.broker : stored.cluster_default) = opened.settings;
  if (whose == SettingsOf::broker) stored.unreadable = opened.unreadable;
  const Result<SettingsInForce> used = stored_settings_at_start(fixed, self, stored);
  Properties hidden = opened.settings;
  if (!used) return hidden;
  const Properties& shown =
      whose == SettingsOf::broker ? used->sources.broker : used->sources.cluster_default;
  std::erase_if(hidden, [&](const auto& setting) { return shown.contains(setting.first); });
  return hidden;
}

}  // namespace

std::vector<Status> refuse_repeated(const std::vector<ConfigAlteration>& wanted) {
  std::vector<Status> outcomes(wanted.size());
  Places<int8_t, std::string_view> places;
  std::vector<size_t> first;
  for (size_t i = 0; i < wanted.size(); ++i) {
    const auto place = places.of(wanted[i].type, wanted[i].name);
    if (place.is_new) {
      first.push_back(i);
      continue;
    }
    outcomes[i] = outcomes[first[place.index]] =
        invalid_request("Each resource must appear at most once.");
  }
  return outcomes;
}

void refuse_denied(const Access& access, const std::vector<ConfigAlteration>& wanted,
                   std::vector<Status>& outcomes) {
  for (size_t i = 0; i < wanted.size(); ++i) {
    if (wanted[i].is_of_group()) {
      if (!access.allows_group(wanted[i].name) && outcomes[i])
        outcomes[i] = Error{ErrorCode::GROUP_AUTHORIZATION_FAILED, "Group authorization failed."};
      continue;
    }
    const bool is_topic = static_cast<ConfigResource>(wanted[i].type) == ConfigResource::topic;
    const bool is_allowed =
        is_topic ? access.allows_topic(wanted[i].name) : access.allows_cluster();
    if (is_allowed || !outcomes[i]) continue;
    outcomes[i] =
        is_topic ? Error{ErrorCode::TOPIC_AUTHORIZATION_FAILED, "Topic authorization failed."}
                 : Error{ErrorCode::CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."};
  }
}

void ConfigAlterer::alter(const ConfigAlteration& wanted, bool check_only,
                          Function<void(Status)> done) const {
  if (names_a_key_twice(wanted.changes))
    return done(invalid_request("Error due to duplicate config keys"));
  if (!wanted.keys_without_value.empty())
    return done(invalid_request("Null value not supported for : " +
                                joined(wanted.keys_without_value, ", ")));
  switch (static_cast<ConfigResource>(wanted.type)) {
    case ConfigResource::topic:
      return alter_topic(wanted, check_only, std::move(done));
    case ConfigResource::group:
      return alter_group(wanted, check_only, std::move(done));
    case ConfigResource::broker:
      return alter_brokers(wanted, check_only, std::move(done));
    case ConfigResource::broker_logger:
      if (wanted.replaces) break;
      return done(alter_loggers(wanted, check_only));
    case ConfigResource::client_metrics:
      return done(
          invalid_request("AlterConfigs is only supported for topics and brokers, but resource "
                          "type is CLIENT_METRICS"));
  }
  done(invalid_request("Unknown resource type " + std::to_string(wanted.type)));
}

void ConfigAlterer::alter_topic(const ConfigAlteration& wanted, bool check_only,
                                Function<void(Status)> done) const {
  if (wanted.name.empty()) return done(invalid_request("Default topic resources are not allowed."));
  const ClusterViewPtr view = parts_.view.get();
  const TopicView* topic = view->topic(wanted.name);
  if (topic == nullptr)
    return done(Error{ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
                      "The topic '" + wanted.name + "' does not exist."});
  const auto edit = [wanted, settings = parts_.configuration.get(), &kafka4 = parts_.kafka4,
                     &tiering = parts_.tiering](
                        const Result<znodes::ConfigMap>& now) -> Result<znodes::ConfigMap> {
    Result<Properties> overrides = changed(SettingsOf::topic, wanted, now);
    if (!overrides) return overrides.error();
    if (const Status valid = check_topic_overrides(*overrides, settings->sources); !valid)
      return valid.error();
    if (!now && has_tiering(settings->sources) && !overrides->contains("remote.storage.enable")) {
      return invalid_config(
          "The stored configs cannot be read, so the topic may be tiered. Set "
          "remote.storage.enable explicitly; false drops the records that are only remote.");
    }
    const Properties before = now ? *now : Properties();
    const Status known = check_new_topic_keys(*overrides, before, settings->sources);
    if (!known) return known.error();
    Status tiers = check_tiering_change(wanted.name, *overrides, before, settings->sources);
    if (tiers && is_tiered(*overrides) && !is_tiered(before)) tiers = tiering.check();
    if (!tiers) return tiers.error();
    if (kafka4.offered.load()) return overrides;
    const Status offered = check_no_kafka4_topic_keys(*overrides, before, kafka4.gate);
    if (!offered) return offered.error();
    return overrides;
  };
  change_config_for(requester_, parts_.session,
                    {znodes::ConfigType::topics, wanted.name, std::nullopt}, edit, check_only,
                    std::move(done), {.topic_id = topic->id});
}

void ConfigAlterer::alter_groups(const std::vector<ConfigAlteration>& wanted, size_t first,
                                 bool check_only, std::vector<Status>& outcomes,
                                 Function<void(Status)> done) const {
  size_t i = first;
  while (i < wanted.size() && !(wanted[i].is_of_group() && outcomes[i].ok())) ++i;
  if (i == wanted.size()) return done({});
  Task next = [this, &wanted, i, check_only, &outcomes, done = std::move(done)]() mutable {
    alter_groups(wanted, i + 1, check_only, outcomes, std::move(done));
  };
  alter(wanted[i], check_only,
        [this, i, &outcomes, next = std::move(next)](Status outcome) mutable {
          outcomes[i] = std::move(outcome);
          parts_.coordination.post(std::move(next));
        });
}

void ConfigAlterer::alter_group(const ConfigAlteration& wanted, bool check_only,
                                Function<void(Status)> done) const {
  const Result<znodes::ConfigEntity> entity = entity_of_group(wanted.name);
  if (!entity) return done(entity.error());
  // Configs can always be deleted, also to clean up before the cluster goes back to Kafka.
  const bool only_deletes = std::ranges::all_of(wanted.changes, [](const SettingChange& change) {
    return change.operation == SettingChange::Operation::remove;
  });
  // With UNSUPPORTED_VERSION, Kafka's tool would print its own message instead of the cause.
  if (!only_deletes && !parts_.kafka4.offered.load())
    return done(invalid_request(why_not_offered("group configs", parts_.kafka4.gate)));
  const auto edit = [wanted, only_deletes, settings = parts_.configuration.get()](
                        const Result<znodes::ConfigMap>& now) -> Result<znodes::ConfigMap> {
    Result<Properties> overrides = changed(SettingsOf::group, wanted, now);
    if (!overrides) return overrides;
    const Status valid = check_group_overrides(*overrides, settings->config);
    // A deletion may leave configs that were invalid before, because a broker's bounds changed.
    const bool was_invalid = now && !check_group_overrides(*now, settings->config);
    if (!valid && !(only_deletes && was_invalid)) return valid.error();
    return overrides;
  };
  auto write = [requester = requester_, &session = parts_.session, entity = *entity, edit,
                check_only, done = std::move(done)](Status has_room) mutable {
    if (!has_room) return done(std::move(has_room));
    change_config_for(requester, session, entity, edit, check_only, std::move(done));
  };
  if (only_deletes) return write({});
  check_room_for_group(parts_.session, *entity, std::move(write));
}

void ConfigAlterer::alter_brokers(const ConfigAlteration& wanted, bool check_only,
                                  Function<void(Status)> done) const {
  const bool may_change_cleanup =
      wanted.replaces || std::ranges::any_of(wanted.changes, [](const SettingChange& change) {
        return change.key == "log.cleanup.policy";
      });
  if (!may_change_cleanup || !has_tiering(parts_.configuration.get()->sources))
    return write_brokers(wanted, {}, check_only, std::move(done));
  // A broker is only sure to have the configs of the topics that it hosts, so it reads them all.
  auto write = [self = *this, wanted, check_only,
                done = std::move(done)](const Result<ConfigStore::Configs>& topics) mutable {
    if (!topics) return done(topics.error());
    self.write_brokers(wanted, tiered_topics_in(*topics), check_only, std::move(done));
  };
  parts_.store.load(parts_.session, znodes::ConfigType::topics, std::move(write));
}

void ConfigAlterer::write_brokers(const ConfigAlteration& wanted, const TieredTopics& tiered,
                                  bool check_only, Function<void(Status)> done) const {
  const SettingsOf whose = wanted.name.empty() ? SettingsOf::all_brokers : SettingsOf::broker;
  if (whose == SettingsOf::broker)
    if (Status known = check_is_this_broker(wanted.name); !known) return done(std::move(known));
  const auto leads_to = std::make_shared<std::optional<ConfigSnapshot>>();
  const auto edit = [wanted, tiered, whose, leads_to, self = parts_.identity.id,
                     settings = parts_.configuration.get()](
                        const Result<znodes::ConfigMap>& now) -> Result<znodes::ConfigMap> {
    const StoredPasswords passwords(settings->config);
    const Properties stored = now ? *now : Properties();
    const OpenedSettings opened = passwords.open(stored);
    const Properties kept = wanted.replaces
                                ? hidden_settings(whose, settings->sources.fixed, self, opened)
                                : Properties();
    Result<Properties> all =
        changed(whose, wanted, now ? Result<znodes::ConfigMap>(opened.settings) : now, kept);
    if (!all) return all.error();
    Result<ConfigSnapshot> valid =
        check_broker_settings(whose, opened.settings, *all, settings->sources);
    if (!valid) return valid.error();
    if (const Status cleanup = check_inherited_cleanup(tiered, valid->sources); !cleanup)
      return cleanup.error();
    *leads_to = *std::move(valid);
    Result<Properties> sealed = passwords.seal(*std::move(all), opened, stored);
    if (!sealed)
      return Error{sealed.code(),
                   "Invalid config value for resource ConfigResource(type=BROKER, name='" +
                       wanted.name + "'): " + sealed.error().message};
    return sealed;
  };
  const std::string name = whose == SettingsOf::broker ? std::to_string(parts_.identity.id.value)
                                                       : std::string(znodes::kDefaultEntity);
  const znodes::ConfigEntity entity{znodes::ConfigType::brokers, name, std::nullopt};
  // A cluster-wide default is stored without checking that this broker can apply it, because a
  // per-broker config may override it here.
  if (whose == SettingsOf::all_brokers)
    return change_config_for(requester_, parts_.session, entity, edit, check_only, std::move(done));
  // A per-broker config is stored only if this broker can apply it.
  change_config(
      parts_.session, entity, edit, true,
      [=, parts = parts_, requester = requester_, done = std::move(done)](Status valid) mutable {
        if (!valid) return done(std::move(valid));
        parts.configuration.try_out(
            **leads_to, [=, done = std::move(done)](Status possible) mutable {
              if (!possible) return done(invalid_request(possible.error().message));
              if (check_only) return done({});
              change_config_for(requester, parts.session, entity, edit, false, std::move(done));
            });
      });
}

Status ConfigAlterer::alter_loggers(const ConfigAlteration& wanted, bool check_only) const {
  if (Status known = check_is_this_broker(wanted.name); !known) return known;
  for (const SettingChange& change : wanted.changes) {
    const bool appends = change.operation == SettingChange::Operation::append;
    if (appends || change.operation == SettingChange::Operation::subtract)
      return invalid_request(std::string(appends ? "APPEND" : "SUBTRACT") +
                             " operation is not allowed for the BROKER_LOGGER resource");
    const bool sets = change.operation == SettingChange::Operation::set;
    if (Status valid =
            sets ? set_logger(change.key, change.value, true) : reset_logger(change.key, true);
        !valid)
      return valid;
  }
  if (check_only) return {};
  for (const SettingChange& change : wanted.changes) change_logger(change);
  return {};
}

// The change must be valid.
void ConfigAlterer::change_logger(const SettingChange& change) const {
  const bool sets = change.operation == SettingChange::Operation::set;
  const std::string description =
      fmt::format("Log level of {} changed from {} to {}", audit_quoted(change.key),
                  name(logger_level(change.key)),
                  sets ? name(*parse_log_level(change.value)) : "the root level");
  // The change may switch the audit log itself off or on, and is logged in both cases.
  const bool was_auditing = is_auditing_changes();
  if (was_auditing) audit_request(description, requester_);
  (void)(sets ? set_logger(change.key, change.value, false) : reset_logger(change.key, false));
  if (!was_auditing) audit_request(description, requester_);
}

Status ConfigAlterer::check_is_this_broker(const std::string& name) const {
  const std::optional<int32_t> id = number_in<int32_t>(name);
  if (!id) return invalid_request("Node id must be an integer, but it is: " + name);
  if (*id != parts_.identity.id.value)
    return invalid_request("Unexpected broker id, expected " +
                           std::to_string(parts_.identity.id.value) + ", but received " + name);
  return {};
}

}  // namespace quokka
