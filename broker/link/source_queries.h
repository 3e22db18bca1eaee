// Reads the configs, ACLs and links of a source cluster.
#pragma once

#include <map>
#include <string>
#include <vector>
#include "broker/link/source_client.h"
#include "coord/link/command.h"
#include "coord/link/copy_rules.h"

namespace quokka::links {

// Tests the advertised address, the credentials and the API versions of every broker.
Async<Status> check_connections(SourceClient& source);

// For the functions below, `source` must have described the cluster.

enum class ConfigsOf : int8_t { topics = 2, groups = 32 };
// Every name gets a result. A group has only its overrides.
using ConfigsByName = std::map<std::string, Result<SourceConfigs>>;
Async<ConfigsByName> read_source_configs(SourceClient& source, ConfigsOf type,
                                         std::vector<std::string> names);

Async<Result<std::vector<LinkedAcl>>> read_source_acls(SourceClient& source);

// Apache Kafka has no links.
Async<Result<std::vector<LinkReport>>> read_source_links(
    SourceClient& source, LinkQuery::Detail detail = LinkQuery::Detail::stored);

}  // namespace quokka::links
