#include "broker/config/checked_config.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/config/kafka2_keys.h"
#include "broker/config/lost_effects.h"
#include "broker/config/security_warnings.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

// Limits the output for a file that is not a properties file, which has a warning in every line.
constexpr size_t kWarningsMax = 1000;

// Listeners and the connections to other brokers often share a keystore, and then report the same
// cause with different prefixes.
std::string_view without_owner(std::string_view message) {
  const size_t colon = message.find(": ");
  if (colon == std::string_view::npos) return message;
  const std::string_view owner = message.substr(0, colon);
  const bool is_listener = owner.starts_with("listener ") && std::ranges::count(owner, ' ') == 1;
  return is_listener || owner == "connections to other brokers" ? message.substr(colon + 2)
                                                                : message;
}

// Returns what is wrong with the listeners if the keys of Kafka 2 apply, or "".
std::string kafka2_listener_error(const ConfigDraft& draft) {
  Properties derived = listeners_of_kafka2(draft.sources.fixed);
  if (derived.empty() || !draft.has_listeners) return {};
  for (const char* key : {"listeners", "advertised.listeners", "listener.security.protocol.map",
                          "inter.broker.listener.name", "security.inter.broker.protocol",
                          "control.plane.listener.name"})
    if (const auto value = draft.sources.effective(key)) derived.try_emplace(key, *value);
  const Result<Listeners> listeners = resolve_listeners(derived, draft.sources.fixed);
  return listeners ? "" : listeners.error().message;
}

}  // namespace

CheckedConfig::CheckedConfig(const std::string& path, const std::vector<std::string>& overrides) {
  Result<GivenSettings> given = GivenSettings::read(path, overrides);
  if (!given) {
    add_external(config_error("", given.error().message));
    return;
  }
  given_ = *std::move(given);
  ConfigSources sources;
  sources.fixed = given_->values();
  draft_ = draft_broker_config(std::move(sources), given_->provided().rejected);
  for (const ConfigProblem& problem : given_->provided().problems) add(problem);
  for (const ConfigProblem& error : draft_.errors) add(error);
  for (const auto& [name, value] : draft_.sources.fixed)
    if (const Status allowed = check_confluent_key(name, value); !allowed)
      add(config_error(name, allowed.error().message));
  add_remarks();
}

void CheckedConfig::add_remarks() {
  const auto add_remark = [this](const std::string& key, std::string text) {
    if (draft_.config.quokka_strict_config && text.starts_with("unknown key"))
      return add(config_error(key, text + " (quokka.strict.config is set)"));
    add(config_warning(key, std::move(text)));
  };
  size_t count = 0;
  for (const auto& setting : draft_.sources.fixed) {
    ConfigRemarks remarks = remarks_on({setting});
    for (std::string& name : remarks.not_acted_upon) not_acted_upon_.push_back(std::move(name));
    for (std::string& text : remarks.warnings) add_remark(setting.first, std::move(text));
    count += remarks.warnings.size();
    if (count < kWarningsMax) continue;
    add_external(config_warning("", "The remaining keys were not checked for warnings"));
    return;
  }
  for (std::string& text : kafka2_key_warnings(draft_.sources.fixed, kafka2_listener_error(draft_)))
    add_remark("", std::move(text));
  for (ConfigProblem& remark : given_->remarks()) add(std::move(remark));
  if (!draft_.has_listeners) return;
  for (std::string& text : security_warnings(draft_.sources.fixed, draft_.config.listeners))
    add_remark("", std::move(text));
}

void CheckedConfig::add(ConfigProblem problem, std::string_view listener) {
  if (problem.key.empty()) problem.key = given_->key_named_in(problem.message, listener);
  add_entry({std::move(problem), false});
}

void CheckedConfig::add_external(ConfigProblem problem) { add_entry({std::move(problem), true}); }

void CheckedConfig::add_entry(Entry entry) {
  const ConfigProblem& problem = entry.problem;
  const bool is_repeated = std::ranges::any_of(entries_, [&](const Entry& earlier) {
    return without_owner(earlier.problem.message) == without_owner(problem.message) &&
           (earlier.is_external || earlier.problem.key == problem.key);
  });
  if (!is_repeated) entries_.push_back(std::move(entry));
}

bool CheckedConfig::has_errors() const {
  return std::ranges::any_of(entries_, [](const Entry& each) { return each.problem.is_error(); });
}

std::vector<ConfigProblem> CheckedConfig::problems() const {
  std::vector<ConfigProblem> all;
  std::set<std::string> keys_with_error;
  for (const Entry& each : entries_)
    if (each.problem.is_error() && !each.problem.key.empty())
      keys_with_error.insert(each.problem.key);
  for (const Entry& each : entries_) {
    // The error about a key includes the advice that a warning would give.
    if (!each.problem.is_error() && keys_with_error.contains(each.problem.key)) continue;
    all.push_back(each.is_external ? each.problem : given_->explained(each.problem));
  }
  const auto rank = [this](const ConfigProblem& problem) {
    return std::pair(problem.severity, given_ ? given_->line_of(problem.key) : 0);
  };
  std::stable_sort(all.begin(), all.end(),
                   [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  for (ConfigProblem& each : all) {
    // A PEM private key that lacks its line continuations is parsed as several config names, so a
    // name may be a secret too.
    each.key = escape_controls(without_secret(each.key));
    each.message = escape_controls(each.message);
  }
  return all;
}

LoadedConfig CheckedConfig::loaded() const {
  QUOKKA_CHECK(!has_errors(), "a broker cannot run with configs that have errors");
  LoadedConfig loaded{draft_.sources, draft_.config, {{}, not_acted_upon_}};
  for (ConfigProblem& warning : problems())
    loaded.remarks.warnings.push_back(std::move(warning.message));
  return loaded;
}

Result<LoadedConfig> load_broker_config(const std::string& path,
                                        const std::vector<std::string>& overrides) {
  const CheckedConfig checked(path, overrides);
  if (!checked.has_errors()) return checked.loaded();
  std::vector<std::string> errors;
  for (ConfigProblem& each : checked.problems())
    if (each.is_error()) errors.push_back(std::move(each.message));
  return invalid_config(joined(errors, "; "));
}

}  // namespace quokka
