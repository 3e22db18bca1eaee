// Applies config providers to the configs of a broker.
//
// Only server.properties and its overrides declare providers. A client must not learn the broker's
// files or variables, but DescribeConfigs and error messages show most values. So a request may add
// a reference only to the password of a keystore, which never leaves the broker. References that
// are already stored in ZooKeeper, for example by Kafka, are resolved.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "broker/config/config_problem.h"
#include "protocol/base/config_providers.h"

namespace quokka {

struct ProvidedValues {
  Properties written;              // the values with references, before they were resolved
  std::set<std::string> rejected;  // the keys whose values are unknown because of an error
  std::vector<ConfigProblem> problems;
};

// Resolves the references in server.properties and its overrides.
ProvidedValues resolve_given_values(Properties& values);

// Whether a dynamic config only repeats a declaration of `file`. Kafka's documentation has clients
// send the declarations with the references.
bool repeats_declaration(const Properties& file, const std::string& name, const std::string& value);

// Resolves a dynamic config from ZooKeeper. `is_cluster_default` allows only numbers and booleans,
// because a client can store a cluster default through a Kafka broker.
Result<std::string> resolve_stored_value(ConfigProviders& providers, const std::string& name,
                                         const std::string& value, bool is_cluster_default);

// Resolves the dynamic configs that a client wants to change, and removes repeated declarations.
// The error is for that client.
Status resolve_requested_values(const Properties& file, Properties& wanted);

}  // namespace quokka
