#include "broker/check/start_check.h"

#include <algorithm>
#include <boost/algorithm/string/predicate.hpp>
#include <cstdlib>
#include <utility>

#include "broker/check/directory_check.h"
#include "broker/check/record_viewer_check.h"
#include "broker/check/store_check.h"
#include "broker/config/broker_keys.h"
#include "broker/config/listener_keys.h"
#include "broker/security/jaas_logins.h"
#include "broker/security/security_settings.h"
#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

const char* environment_variable(const char* name) { return std::getenv(name); }

Status complete_sources(ConfigSources& sources) {
  // An empty password is none. DescribeConfigs would list it like any other, and `quokka doctor`
  // would not warn.
  for (const char* key : {"quokka.admin.password", "quokka.admin.records.password"})
    if (sources.effective(key).value_or("").empty()) sources.fixed.erase(key);
  return add_jaas_logins(*jvm_properties(), sources);
}

// Returns whether one of the listener's keys with the prefix `family`, such as "ssl.", has already
// been rejected. Only free text counts: a rejected number or choice falls back to its default,
// which causes no further errors.
bool lacks_value(const ConfigDraft& draft, std::string_view family, const std::string& listener) {
  return std::ranges::any_of(draft.rejected, [&](const std::string& name) {
    const ConfigKey* const key = find_broker_key(name);
    if (key == nullptr || !std::string_view(key->name).starts_with(family)) return false;
    const bool is_text = key->type == ConfigType::text || key->type == ConfigType::password ||
                         key->type == ConfigType::list;
    return is_text && key->allowed.words.empty() &&
           (name == key->name || boost::istarts_with(name, "listener.name." + listener + "."));
  });
}

// Returns the configs without the TLS or SASL of those listeners whose check would only repeat an
// earlier error.
BrokerConfig checkable_part(const ConfigDraft& draft, bool has_jaas_file) {
  const auto reduce = [&](const std::string& listener, SecurityProtocol& protocol) {
    const bool tls = uses_tls(protocol) && !lacks_value(draft, "ssl.", listener);
    const bool sasl =
        uses_sasl(protocol) && has_jaas_file && !lacks_value(draft, "sasl.", listener);
    if (sasl)
      protocol = tls ? SecurityProtocol::SASL_SSL : SecurityProtocol::SASL_PLAINTEXT;
    else
      protocol = tls ? SecurityProtocol::SSL : SecurityProtocol::PLAINTEXT;
  };
  BrokerConfig config = draft.config;
  for (ListenerEndpoint& each : config.listeners.bound) reduce(each.listener, each.protocol);
  reduce(config.listeners.inter_broker, config.listeners.inter_broker_protocol);
  if (lacks_value(draft, "ssl.", "")) config.quokka_admin_tls = false;
  return config;
}

// Returns the listener whose configs an error is about, or "".
std::string listener_of_error(const std::string& message, const Listeners& listeners) {
  for (const ListenerEndpoint& each : listeners.bound)
    if (message.starts_with("listener " + each.listener + ":")) return each.listener;
  return message.starts_with("connections to other brokers") ? listeners.inter_broker : "";
}

void check_listener_security(CheckedConfig& checked, bool has_jaas_file) {
  const ConfigDraft& draft = checked.draft();
  if (!draft.has_listeners) {
    if (std::ranges::any_of(draft.sources.fixed,
                            [](const auto& each) { return is_security_key(each.first); }))
      checked.add_external(config_warning(
          "", "The TLS and SASL configs were not checked, because the listeners have an error"));
    return;
  }
  for (const Error& error : security_problems(draft.sources, checkable_part(draft, has_jaas_file)))
    checked.add(config_error("", error.message),
                listener_of_error(error.message, draft.config.listeners));
}

void check_connect_string(CheckedConfig& checked) {
  const std::string key = "zookeeper.connect";
  ConfigDraft& draft = checked.draft();
  if (draft.config.zookeeper_connect.empty()) return;  // The draft has that error.
  // parse_connect_string reports warnings only to the log, so they are captured from there.
  // A captured line looks like "WARN [logger] text", and only the text is kept.
  const auto add_warning = [&](const std::string& line) {
    checked.add(config_warning(key, std::string(trimmed(line.substr(line.find("] ") + 1)))));
  };
  const LogLevel level = log_level();
  divert_log(add_warning, LogLevel::warn);
  const Result<ConnectString> parsed = parse_connect_string(draft.config.zookeeper_connect);
  divert_log(nullptr, level);
  if (parsed) return;
  checked.add(config_error(key, parsed.error().message));
  draft.rejected.insert(key);
}

void check_zookeeper_security(StartCheck& check, bool has_jaas_file) {
  const ConfigDraft& draft = check.config.draft();
  if (lacks_value(draft, "zookeeper.ssl.", "")) return;
  Properties java_properties = *jvm_properties();
  if (!has_jaas_file) java_properties.erase("java.security.auth.login.config");
  const auto read_without = [&](std::string_view hidden) {
    const auto given = [&](const std::string& key) -> std::optional<std::string> {
      // zookeeper.set.acl needs a login or a client certificate. It is not checked while the JAAS
      // file or the keystore that would provide one is left out.
      const bool may_lack_user =
          !has_jaas_file ||
          (!hidden.empty() && draft.sources.fixed.contains("zookeeper.ssl.keystore.location"));
      if (key == "zookeeper.set.acl" && may_lack_user) return std::nullopt;
      if (!hidden.empty() && key.starts_with(hidden)) return std::nullopt;
      return draft.sources.fixed.contains(key) ? draft.sources.effective(key) : std::nullopt;
    };
    return security_of_zookeeper(given, java_properties);
  };
  if (Result<ZookeeperSecurity> security = read_without(""); security) {
    check.zookeeper = *std::move(security);
    return;
  }
  // security_of_zookeeper returns only its first error. To find the others, it is called again
  // without the keystore, and then without TLS.
  for (const char* hidden : {"", "zookeeper.ssl.keystore.", "zookeeper.ssl."})
    if (const Result<ZookeeperSecurity> security = read_without(hidden); !security)
      check.config.add(config_error("", security.error().message));
}

}  // namespace

StartCheck check_start(const CommandLine& command_line) {
  const Properties java_properties = java_properties_of_environment(environment_variable);
  name_kerberos_configuration(java_properties);
  set_jvm_properties(java_properties);
  StartCheck check{CheckedConfig(command_line.properties_path, command_line.overrides), {}, {}};
  CheckedConfig& checked = check.config;
  const auto report = [&](const Status& status) {
    if (!status) checked.add_external(config_error("", status.error().message));
    return status.ok();
  };

  if (Result<StartEnvironment> environment = read_environment(environment_variable); environment)
    check.environment = *std::move(environment);
  else
    report(environment.error());
  report(check_jvm_options(java_properties, JvmFeature::process));
  for (std::string& warning : jvm_option_warnings(environment_variable))
    checked.add_external(config_warning("", std::move(warning)));
  if (!checked.was_read()) return check;

  const bool has_jaas_file = report(complete_sources(checked.draft().sources));
  check_listener_security(checked, has_jaas_file);
  for (ConfigProblem& problem : record_viewer_problems(checked.draft()))
    checked.add(std::move(problem));
  for (ConfigProblem& problem : remote_store_problems(checked.draft(), command_line.check))
    checked.add(std::move(problem));
  check_connect_string(checked);
  check_zookeeper_security(check, has_jaas_file);
  if (!command_line.check && !checked.has_errors()) return check;

  for (ConfigProblem& problem : log_directory_problems(checked.draft()))
    checked.add(std::move(problem));
  if (const std::string& directory = check.environment.log.directory; !directory.empty())
    if (const Status writable = check_directory_is_writable(directory); !writable)
      report(invalid_config("LOG_DIR: " + writable.error().message));
  return check;
}

Result<Properties> reread_broker_config(const CommandLine& command_line) {
  Result<LoadedConfig> config =
      load_broker_config(command_line.properties_path, command_line.overrides);
  if (!config) return config.error();
  if (const Status completed = complete_sources(config->sources); !completed)
    return completed.error();
  return std::move(config->sources.fixed);
}

bool is_config_error(ErrorCode code) {
  return code == ErrorCode::INVALID_CONFIG || code == ErrorCode::INCONSISTENT_CLUSTER_ID;
}

}  // namespace quokka
