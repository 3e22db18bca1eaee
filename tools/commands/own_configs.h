// Reads and changes the dynamic configs that are set for one topic or one broker.
//
// Only a broker itself serves requests for its configs. These functions therefore retry while the
// broker is registered, and report a broker that is not registered without an error.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "protocol/client/blocking_client.h"

namespace quokka {

struct ConfigOwner {
  enum class Type : int8_t { topic = 2, broker = 4 };
  Type type = Type::topic;
  std::string name;

  static ConfigOwner of(BrokerId broker) { return {Type::broker, std::to_string(broker.value)}; }
  static ConfigOwner of(const std::string& topic) { return {Type::topic, topic}; }
  std::string str() const { return (type == Type::topic ? "topic " : "broker ") + name; }
  auto operator<=>(const ConfigOwner&) const = default;
};

using ConfigValues = std::map<std::string, std::optional<std::string>>;

// A value is nullopt if the broker hides it. The result is empty if the broker is not registered.
Result<ConfigValues> own_configs(BlockingClient& client, const ConfigOwner& owner);
// A nullopt value deletes the config. Returns false if the broker is not registered.
Result<bool> change_own_configs(BlockingClient& client, const ConfigOwner& owner,
                                const ConfigValues& changes);

// Changes configs, and can put back their earlier values.
class ReversibleConfigChanges {
 public:
  // The client must outlive this object.
  explicit ReversibleConfigChanges(BlockingClient& client) : client_(client) {}

  // The same as change_own_configs.
  Result<bool> change(const ConfigOwner& owner, const ConfigValues& changes);
  bool empty() const { return earlier_.empty(); }
  // Reverts as much as it can, and returns the first error.
  Status revert();

 private:
  BlockingClient& client_;
  std::map<ConfigOwner, ConfigValues> earlier_;
};

}  // namespace quokka
