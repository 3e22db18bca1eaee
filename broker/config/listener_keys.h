// Looks up the security configs of one listener. The most specific name that is set applies:
//
//   listener.name.<listener>.<mechanism>.<key>
//   listener.name.<listener>.<key>
//   <key>
//
// Kafka reads these prefixes in lower case only. A prefix in another case is obeyed here too,
// unless that would override a value that Kafka would use and so could admit other clients.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/config/broker_config.h"

namespace quokka {

// A short-lived reader on the stack of one thread. `sources` must outlive it, and must have passed
// check_value. It records the first error instead of returning it from each call: check status()
// before using any value.
class ListenerKeys {
 public:
  // With an empty `listener`, only the keys without a prefix apply.
  ListenerKeys(const ConfigSources& sources, std::string_view listener);

  // The canonical value or the default. An empty `mechanism` skips the first name above.
  std::optional<std::string> find(const std::string& key, std::string_view mechanism = {});
  // Ignores the key without a prefix. With a mechanism, only the first name above applies.
  std::optional<std::string> find_prefixed(const std::string& key, std::string_view mechanism = {});

  std::string text(const std::string& key, std::string_view mechanism = {});
  int64_t integer(const std::string& key, std::string_view mechanism = {});
  std::vector<std::string> list(const std::string& key, std::string_view mechanism = {});

  // The most specific name of the key, for messages.
  std::string name_of(const std::string& key, std::string_view mechanism = {}) const;
  // The name under which the value that find() returns was given.
  std::string given_name(const std::string& key, std::string_view mechanism = {}) const;

  void fail(Error error);
  const Status& status() const { return status_; }

 private:
  struct Setting {
    std::string name, value;
  };

  std::optional<Setting> first_of(const std::vector<std::string>& names, bool in_any_case) const;
  std::optional<std::string> choose(const std::string& key, const std::vector<std::string>& names,
                                    std::optional<std::string> unprefixed);

  const ConfigSources& sources_;
  const std::string listener_;  // in lower case
  Status status_;
};

// Whether the key configures TLS, SASL or authorization, with or without a prefix.
bool is_security_key(std::string_view name);

}  // namespace quokka
