// Kafka's config providers (KIP-297, KIP-421), which replace references in the values of configs:
//
//   reference := "${" provider ":" [path ":"] key "}"
//
//   config.providers=env,file                   the names of the providers
//   config.providers.<name>.class=...           one of the built-in classes
//   config.providers.<name>.param.<parameter>=  allowlist.pattern or allowed.paths
//
// As in Kafka, a value may have several references, and their replacements are not searched again.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/java_pattern.h"
#include "protocol/base/properties.h"

namespace quokka {

// Whether the key is config.providers or declares one of the providers.
bool is_provider_key(std::string_view key);
// Whether the value has a reference, to a provider that is declared or not.
bool has_provider_reference(std::string_view value);

struct ResolvedValue {
  // In ascending order of severity. A value has the outcome of its worst reference.
  enum class Outcome : uint8_t {
    resolved,          // also for a value without references
    undeclared,        // no provider has that name; Kafka keeps the reference as text
    missing,           // the provider has no such value; Kafka keeps the reference as text
    failed,            // for example, a file cannot be read; Kafka fails too
    invalid_provider,  // the cause is among ConfigProviders::errors()
  };

  Outcome outcome = Outcome::resolved;
  std::string value;   // with the references that were not resolved
  std::string reason;  // never contains a resolved value
};

// The providers of one set of configs. It reads the environment and files, and blocks meanwhile.
// It keeps the files that it has read, so create one for each load. One thread uses it.
class ConfigProviders {
 public:
  // Only the provider keys of `configs` are read. They cannot contain references themselves.
  explicit ConfigProviders(const Properties& configs);

  // Messages about the declarations, by their keys.
  const Properties& errors() const { return errors_; }
  const Properties& warnings() const { return warnings_; }

  ResolvedValue resolve(std::string_view value);

 private:
  enum class Kind : uint8_t { invalid, environment, strimzi_environment, file, directory };

  struct Provider {
    Kind kind = Kind::invalid;
    std::optional<JavaPattern> allowed_variables;
    std::vector<std::filesystem::path> allowed_paths;  // empty: all are allowed
  };

  static ResolvedValue from_environment(const Provider& provider, const std::string& path,
                                        const std::string& key);
  Provider declare(const std::string& name, const Properties& configs, Properties& unused);
  ResolvedValue look_up(const Provider& provider, const std::string& path, const std::string& key);
  ResolvedValue from_file(const std::string& path, const std::string& key);

  std::map<std::string, Provider, std::less<>> providers_;
  std::map<std::string, Result<Properties>> files_;
  Properties errors_;
  Properties warnings_;
};

}  // namespace quokka
