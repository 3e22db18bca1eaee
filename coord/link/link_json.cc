#include "coord/link/link_json.h"

#include <array>
#include <boost/json.hpp>
#include <type_traits>
#include <utility>

#include "protocol/base/hex_text.h"
#include "protocol/base/json_object.h"
#include "protocol/base/untrusted_text.h"

namespace quokka::links {
namespace json_form {
namespace {

namespace json = boost::json;
using std::string_view;

constexpr int64_t kFormatVersion = 1;

template <class... Names>
constexpr auto names(Names... each) {
  return std::array{string_view(each)...};
}
constexpr auto names_of(MirrorState) {
  return names("creating", "reversing", "mirroring", "promoting", "promoted");
}
constexpr auto names_of(LinkState) { return names("active", "paused", "ended", "deleting"); }
constexpr auto names_of(LinkQuery::Detail) { return names("stored", "topics", "partitions"); }
constexpr auto names_of(LinkAction) {
  return names("create", "alter", "pause", "resume", "promote", "failover", "reverse", "delete");
}
constexpr auto names_of(PartitionPhase) {
  return names("checking", "copying", "idle", "stalled", "detached", "stopped", "sealing",
               "sealed");
}

// Marks a member that may hold any bytes.
template <class Member>
struct Raw {
  Member member;
};

// Each `fields` passes the key and the member pointer of every field to `f`.
#define FIELD(member) f(#member, &Type::member)
#define RAW_FIELD(member) f(#member, Raw<decltype(&Type::member)>{&Type::member})
#define FIELDS(Struct, ...)              \
  void fields(const Struct*, auto&& f) { \
    using Type = Struct;                 \
    __VA_ARGS__;                         \
  }
FIELDS(ForcedAbort, FIELD(partition), FIELD(producer_id), FIELD(first_offset))
FIELDS(Promotion, FIELD(is_failover), FIELD(lag_records), FIELD(lag_at_ms), FIELD(aborted_count),
       FIELD(aborted), FIELD(at_ms))
FIELDS(Mirror, FIELD(id), FIELD(reversed_id), FIELD(topic_id), FIELD(source_topic),
       FIELD(source_topic_id), FIELD(state), FIELD(partition_count), FIELD(is_paused),
       FIELD(since_ms), FIELD(attempt), FIELD(stopped_partitions), FIELD(stop_reason),
       FIELD(fork_offsets), FIELD(promotion))
FIELDS(LinkOptions, FIELD(source_servers), FIELD(topics), FIELD(excluded_topics), FIELD(groups),
       FIELD(prefix), FIELD(source_prefix), FIELD(copies_offsets), FIELD(copies_acls),
       FIELD(follows_deletions), FIELD(throttle), FIELD(connections), FIELD(sync_interval_ms))
FIELDS(ResourcePattern, FIELD(type), FIELD(kind), RAW_FIELD(name))
FIELDS(AccessRule, RAW_FIELD(principal), RAW_FIELD(host), FIELD(operation), FIELD(permission))
FIELDS(LinkedAcl, FIELD(resource), FIELD(rule))
FIELDS(Link, FIELD(name), FIELD(state), FIELD(options), FIELD(source_cluster_id), FIELD(security),
       FIELD(mirrors), FIELD(acls))
FIELDS(LinkChanges, FIELD(source_servers), FIELD(security), FIELD(topics), FIELD(excluded_topics),
       FIELD(groups), FIELD(prefix), FIELD(copies_offsets), FIELD(copies_acls),
       FIELD(follows_deletions), FIELD(throttle), FIELD(connections), FIELD(sync_interval_ms))
FIELDS(LinkCommand, FIELD(action), FIELD(name), FIELD(is_executed), FIELD(is_repeated),
       FIELD(selected_topics), FIELD(accepts_differences), FIELD(changes))
FIELDS(LinkQuery, FIELD(name), FIELD(detail))
FIELDS(SealOrder, FIELD(mirror), FIELD(leader_epochs))
FIELDS(CopiedOffset, FIELD(topic), FIELD(partition), FIELD(offset), RAW_FIELD(metadata),
       FIELD(previous))
FIELDS(CopiedGroup, RAW_FIELD(group), FIELD(offsets))
FIELDS(MirrorCut, FIELD(topic), FIELD(partition), FIELD(offset), FIELD(at_ms))
FIELDS(OwnTail, FIELD(topic), FIELD(partition), FIELD(fork), FIELD(end))
FIELDS(ActiveGroup, RAW_FIELD(group), FIELD(topics))
FIELDS(TailSurvey, FIELD(tails), FIELD(groups), FIELD(lacks_groups))
FIELDS(LinkOrders, FIELD(link), FIELD(revision), FIELD(wants_progress), FIELD(seals),
       FIELD(realigned), FIELD(groups), FIELD(candidate), FIELD(cuts), FIELD(forks))
FIELDS(PartitionProgress, FIELD(partition), FIELD(leader_epoch), FIELD(phase),
       FIELD(high_watermark), FIELD(source_end), FIELD(lag_records), FIELD(lag_ms),
       FIELD(silent_ms), FIELD(problem), FIELD(sealed_at), FIELD(aborted), FIELD(has_caught_up))
FIELDS(MirrorProgress, FIELD(mirror), FIELD(attempt), FIELD(partitions))
FIELDS(OrderResults, FIELD(revision), FIELD(mirrors), FIELD(promoted), FIELD(kept_groups),
       FIELD(failed_groups), FIELD(connection_error), FIELD(cuts), FIELD(survey))
FIELDS(MirrorReport, FIELD(topic), FIELD(source_topic), FIELD(id), FIELD(topic_id),
       FIELD(source_topic_id), FIELD(state), FIELD(partition_count), FIELD(lag_records),
       FIELD(lag_ms), FIELD(problem), FIELD(partitions), FIELD(end_offsets), FIELD(promotion))
FIELDS(SyncReport, FIELD(name), FIELD(age_ms), FIELD(error), FIELD(has_succeeded))
FIELDS(LinkReport, FIELD(name), FIELD(state), FIELD(options), FIELD(source_cluster_id),
       FIELD(security), FIELD(lag_records), FIELD(lag_ms), FIELD(mirrors), FIELD(syncs),
       FIELD(warnings))
FIELDS(LinksReport, FIELD(links), FIELD(steps), FIELD(warnings), FIELD(selected_topics),
       FIELD(waits_for))
#undef FIELDS
#undef RAW_FIELD
#undef FIELD

template <class T, template <class...> class Template>
constexpr bool kIs = false;
template <template <class...> class Template, class... Arguments>
constexpr bool kIs<Template<Arguments...>, Template> = true;

template <class T>
constexpr bool kHasNames = requires(T value) {
  names_of(value);
};

template <class T>
bool is_default(const T& value, const T& initial) {
  if constexpr (kIs<T, std::optional>)
    return !value;
  else if constexpr (requires { value.empty(); })
    return value.empty();
  else if constexpr (std::equality_comparable<T>)
    return value == initial;
  else
    return false;
}

template <class T>
json::value write(const T& value, bool has_defaults) {
  if constexpr (std::is_integral_v<T>) {
    return value;
  } else if constexpr (kHasNames<T>) {
    return json::string(names_of(value).at(static_cast<size_t>(value)));
  } else if constexpr (std::is_enum_v<T>) {
    return static_cast<int>(value);
  } else if constexpr (std::is_same_v<T, Uuid>) {
    return json::string(value.str());
  } else if constexpr (std::is_same_v<T, std::string>) {
    return json::string(unambiguous_utf8(value));
  } else if constexpr (kIs<T, std::optional>) {
    return value ? write(*value, has_defaults) : json::value();
  } else if constexpr (kIs<T, std::vector>) {
    json::array array;
    for (const auto& each : value) array.push_back(write(each, has_defaults));
    return array;
  } else if constexpr (kIs<T, std::map>) {
    json::object object;
    for (const auto& [key, each] : value) object[key] = write(each, has_defaults);
    return object;
  } else {
    static const T initial{};
    json::object object;
    fields(&value, [&](const char* key, auto member) {
      if constexpr (kIs<decltype(member), Raw>)
        object[key] = percent_encoded(value.*member.member, "-_.:*=, ");
      else if (has_defaults || !is_default(value.*member, initial.*member))
        object[key] = write(value.*member, has_defaults);
    });
    return object;
  }
}

bool percent_decode(std::string& text) {
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      bytes += text[at];
      continue;
    }
    const std::optional<uint32_t> byte = hex_number_in(string_view(text).substr(at + 1, 2));
    if (!byte) return false;
    bytes += static_cast<char>(*byte);
    at += 2;
  }
  text = std::move(bytes);
  return true;
}

template <class T>
bool read_scalar(const json::value& from, T& value) {
  const string_view text = from.is_string() ? string_view(from.get_string()) : string_view();
  if constexpr (std::is_same_v<T, bool>) {
    value = from.is_bool() && from.get_bool();
    return from.is_bool();
  } else if constexpr (kHasNames<T>) {
    const auto all = names_of(value);
    const auto found = std::ranges::find(all, text);
    if (found != all.end()) value = static_cast<T>(found - all.begin());
    return found != all.end();
  } else if constexpr (std::is_same_v<T, Uuid>) {
    const std::optional<Uuid> id = Uuid::parse(text);
    value = id.value_or(Uuid());
    return id.has_value();
  } else if constexpr (std::is_same_v<T, std::string>) {
    value = text;
    return from.is_string();
  } else {
    if (!from.is_int64()) return false;
    value = static_cast<T>(from.get_int64());
    return static_cast<int64_t>(value) == from.get_int64();
  }
}

// On failure, `path` names the field.
template <class T>
bool read(const json::value& from, T& value, std::string& path) {
  if constexpr (std::is_scalar_v<T> || std::is_same_v<T, Uuid> || std::is_same_v<T, std::string>) {
    return read_scalar(from, value);
  } else if constexpr (kIs<T, std::optional>) {
    return from.is_null() || read(from, value.emplace(), path);
  } else if constexpr (kIs<T, std::vector>) {
    return from.is_array() && std::ranges::all_of(from.get_array(), [&](const json::value& each) {
             return read(each, value.emplace_back(), path);
           });
  } else if constexpr (kIs<T, std::map>) {
    return from.is_object() && std::ranges::all_of(from.get_object(), [&](const auto& each) {
             return read(each.value(), value[std::string(each.key())], path);
           });
  } else {
    bool is_valid = from.is_object();
    fields(&value, [&](const char* key, auto member) {
      const json::value* found = is_valid ? from.get_object().if_contains(key) : nullptr;
      if (found == nullptr) return;
      if constexpr (kIs<decltype(member), Raw>)
        is_valid = read(*found, value.*member.member, path) && percent_decode(value.*member.member);
      else
        is_valid = read(*found, value.*member, path);
      if (!is_valid) path = key + (path.empty() ? "" : "." + path);
    });
    return is_valid;
  }
}

template <class T>
std::string document_of(const T& value, bool has_defaults = false) {
  json::value document = write(value, has_defaults);
  document.get_object()["version"] = kFormatVersion;
  return json::serialize(document);
}

template <class T>
Result<T> parse(string_view text, const std::string& what) {
  std::optional<json::object> object = parse_json_object(text);
  if (!object) return invalid_request(what + " is not a JSON object.");
  const json::value* version = object->if_contains("version");
  if (version == nullptr || *version != kFormatVersion)
    return invalid_request(what + " does not have version 1. It may come from a later release.");
  T value;
  std::string path;
  if (read(json::value(*std::move(object)), value, path)) return value;
  return invalid_request(what + " has an invalid field " + path + ".");
}

template <class Enum>
string_view name_of(Enum value) {
  return names_of(value).at(static_cast<size_t>(value));
}

}  // namespace
}  // namespace json_form

std::string json_of(const Link& link) { return json_form::document_of(link); }
std::string json_of(const LinkCommand& command) { return json_form::document_of(command); }
std::string json_of(const LinkQuery& query) { return json_form::document_of(query); }
std::string json_of(const LinkOrders& orders) { return json_form::document_of(orders); }
std::string json_of(const OrderResults& results) { return json_form::document_of(results); }
std::string json_of(const LinksReport& report) { return json_form::document_of(report, true); }

Result<Link> parse_link(std::string_view json) { return json_form::parse<Link>(json, "The link"); }
Result<LinkCommand> parse_link_command(std::string_view json) {
  return json_form::parse<LinkCommand>(json, "The link command");
}
Result<LinkQuery> parse_link_query(std::string_view json) {
  return json_form::parse<LinkQuery>(json, "The link query");
}
Result<LinkOrders> parse_link_orders(std::string_view json) {
  return json_form::parse<LinkOrders>(json, "The controller's request about a link");
}
Result<OrderResults> parse_order_results(std::string_view json) {
  return json_form::parse<OrderResults>(json, "The broker's response about a link");
}
Result<LinksReport> parse_links_report(std::string_view json) {
  return json_form::parse<LinksReport>(json, "The report about links");
}

std::string_view name(LinkAction action) { return json_form::name_of(action); }
std::string_view name(LinkState state) { return json_form::name_of(state); }
std::string_view name(PartitionPhase phase) { return json_form::name_of(phase); }

}  // namespace quokka::links
