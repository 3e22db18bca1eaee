// Parses authorizer.class.name and the keys that Kafka's AclAuthorizer reads itself. Those are not
// part of Kafka's key table: super.users, allow.everyone.if.no.acl.found and
// authorizer.zookeeper.*.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/broker_config.h"

namespace quokka {

// Sets the authorizer's fields of `config` from server.properties. Returns a message for each wrong
// value, and if the ACLs are meant to be read from another ZooKeeper or in another way.
std::vector<std::string> set_authorizer_config(BrokerConfig& config, const ConfigSources& sources);

// super.users: "User:admin;User:CN=broker,O=Example". INVALID_CONFIG for an entry that is not a
// principal.
Result<std::set<std::string, std::less<>>> parse_super_users(std::string_view text);

// Whether the name is super.users or allow.everyone.if.no.acl.found.
bool is_authorizer_key(std::string_view name);

}  // namespace quokka
