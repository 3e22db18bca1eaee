// The declaration of a configuration key. Loading, checks, DescribeConfigs, warnings and the reference page are all made from it. The declarations
// are in broker/config/keys.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "broker/config/allowed_values.h"
#include "broker/config/config_field.h"
#include "protocol/base/result.h"
#include "protocol/base/text_parts.h"

namespace quokka {

// The values are those of DescribeConfigs.
enum class ConfigType : int8_t {
  unknown = 0,
  boolean = 1,
  text = 2,
  int32 = 3,
  int16 = 4,
  int64 = 5,
  real = 6,
  list = 7,
  class_name = 8,
  password = 9,
};

// Where a broker key may be set, and so whether it may change while the broker runs (KIP-226).
enum class UpdateMode : uint8_t {
  read_only,     // in the properties file
  cluster_wide,  // there, for all brokers and for one broker in ZooKeeper
  per_broker,    // there, and for one broker
  per_listener,  // there, and for one broker with the prefix listener.name.<listener>.
  dynamic_only,  // in ZooKeeper only
};

// What Quokka does with the value of a key.
struct KeyEffect {
  enum class Kind : uint8_t {
    none,           // nothing yet
    at_start,       // a component gets it when the broker starts; a change counts at the next start
    at_once,        // it is read whenever it is needed, so that a change counts at once
    topic_default,  // it is the default of the topic key `counterpart`, which says the rest
    on_loading,     // the loading of the configuration itself depends on it
    refused,        // any other value than the default refuses the start
    built_in_only,  // it names a Java class or provider: a listener that would use it accepts only the values in `built_in`
    kraft_only,     // it has no effect in a cluster that is coordinated by ZooKeeper
    not_needed,     // it tunes something that Kafka's implementation has and this one does not: nothing is lost
  };

  Kind kind = Kind::none;
  const char* text = "";   // at_start, at_once: the member that has the value; refused: the reason
  ConfigField field = {};  // that member, if a conversion by type is enough
  std::span<const std::string_view> built_in = {};
};

enum class ShownMode : uint8_t { always, when_set };

struct ConfigKey {
  const char* name;
  ConfigType type;
  const char* default_value;  // nullptr: unset
  UpdateMode update;          // of a topic key: cluster_wide
  AllowedValues allowed;
  KeyEffect effect;
  const char* documentation;
  // Broker key: the topic key whose default it gives. Topic key: the broker key that gives its default. "" for none.
  const char* counterpart = "";
  ShownMode shown = ShownMode::always;  // by DescribeConfigs

  bool sensitive() const { return type == ConfigType::password; }
};

// INVALID_CONFIG with Kafka's sentence ("Invalid value 0 for configuration num.partitions: Value must be at least 1") unless the text is
// a value of the key.
Status check_value(const ConfigKey& key, std::string_view text);

// The text as Kafka shows the value: trimmed, numbers and booleans in one form, lists without blanks. The text is valid.
std::string canonical_value(const ConfigKey& key, std::string_view text);
// Of the canonical text of a key of an integer type.
inline int64_t integer_in(std::string_view canonical) { return number_in(canonical).value_or(0); }

}  // namespace quokka
