// The JSON forms of a link's znode and of the messages about links. PURE.
//
// Readers ignore unknown keys, and use the default for a missing one. Group ids, offset metadata
// and the names in ACLs may be any bytes, so they are percent-encoded.
#pragma once

#include <string>
#include <string_view>

#include "coord/link/command.h"
#include "coord/link/link.h"
#include "coord/link/orders.h"
#include "protocol/base/result.h"

namespace quokka::links {

// These omit the fields that have their default.
std::string json_of(const Link& link);
std::string json_of(const LinkCommand& command);
std::string json_of(const LinkQuery& query);
std::string json_of(const LinkOrders& orders);
std::string json_of(const OrderResults& results);
// It has every field, because `quokka link --json` and the dashboard show it.
std::string json_of(const LinksReport& report);

// An INVALID_REQUEST error names the field that is wrong.
Result<Link> parse_link(std::string_view json);
Result<LinkCommand> parse_link_command(std::string_view json);
Result<LinkQuery> parse_link_query(std::string_view json);
Result<LinkOrders> parse_link_orders(std::string_view json);
Result<OrderResults> parse_order_results(std::string_view json);
Result<LinksReport> parse_links_report(std::string_view json);

// The names in JSON, which the tool also prints.
std::string_view name(LinkAction action);
std::string_view name(LinkState state);
std::string_view name(PartitionPhase phase);

}  // namespace quokka::links
