#include "coord/link/link_json.h"

#include <array>
#include <utility>

#include "protocol/base/json_mapper.h"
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
  return names("create", "alter", "pause", "resume", "promote", "failover", "reverse", "delete",
               "revert", "fence", "unfence");
}
constexpr auto names_of(Risk) {
  return names("none", "unknown", "lag", "paused", "stalled", "stopped", "unready", "incomplete",
               "promoted");
}
constexpr auto names_of(PartitionPhase) {
  return names("checking", "copying", "idle", "stalled", "detached", "stopped", "sealing",
               "sealed");
}

#define FIELD(member) f(#member, value.member, initial.member)
#define RAW_FIELD(member) f(#member, json_mapper::Raw(value.member))
#define FIELDS(Struct, ...) \
  void fields([[maybe_unused]] const Struct& initial, auto& value, auto& f) { __VA_ARGS__; }
FIELDS(ForcedAbort, FIELD(partition), FIELD(producer_id), FIELD(first_offset),
       FIELD(may_be_visible))
FIELDS(Promotion, FIELD(is_failover), FIELD(lag_records), FIELD(lag_at_ms), FIELD(aborted_count),
       FIELD(aborted), FIELD(at_ms), FIELD(offsets_at_ms), FIELD(has_differed), FIELD(was_on_trial))
FIELDS(Mirror, FIELD(id), FIELD(reversed_id), FIELD(topic_id), FIELD(source_topic),
       FIELD(source_topic_id), FIELD(state), FIELD(partition_count), FIELD(is_paused),
       FIELD(since_ms), FIELD(attempt), FIELD(stopped_partitions), FIELD(stop_reason),
       FIELD(fork_offsets), FIELD(promotion), FIELD(source_epochs), FIELD(origins),
       FIELD(is_adopted), FIELD(past_forks), FIELD(past_epochs), FIELD(is_reversed),
       FIELD(source_epoch_ends))
FIELDS(LinkOptions, FIELD(source_servers), FIELD(topics), FIELD(excluded_topics), FIELD(groups),
       FIELD(prefix), FIELD(source_prefix), FIELD(copies_offsets), FIELD(copies_acls),
       FIELD(follows_deletions), FIELD(throttle), FIELD(connections), FIELD(sync_interval_ms))
FIELDS(ResourcePattern, FIELD(type), FIELD(kind), RAW_FIELD(name))
FIELDS(AccessRule, RAW_FIELD(principal), RAW_FIELD(host), FIELD(operation), FIELD(permission))
FIELDS(LinkedAcl, FIELD(resource), FIELD(rule))
FIELDS(Link, FIELD(name), FIELD(state), FIELD(options), FIELD(source_cluster_id), FIELD(security),
       FIELD(mirrors), FIELD(acls), FIELD(fenced), FIELD(marks_offsets_since_ms))
FIELDS(LinkChanges, FIELD(source_servers), FIELD(security), FIELD(topics), FIELD(excluded_topics),
       FIELD(groups), FIELD(prefix), FIELD(copies_offsets), FIELD(copies_acls),
       FIELD(follows_deletions), FIELD(throttle), FIELD(connections), FIELD(sync_interval_ms))
FIELDS(LinkCommand, FIELD(action), FIELD(name), FIELD(is_executed), FIELD(is_repeated),
       FIELD(selected_topics), FIELD(accepts_differences), FIELD(changes), FIELD(adopts),
       FIELD(timeout_ms))
FIELDS(LinkQuery, FIELD(name), FIELD(detail))
FIELDS(SealOrder, FIELD(mirror), FIELD(leader_epochs), FIELD(uses_era))
FIELDS(CopiedOffset, FIELD(topic), FIELD(partition), FIELD(offset), RAW_FIELD(metadata),
       FIELD(previous))
FIELDS(CopiedGroup, RAW_FIELD(group), FIELD(offsets), FIELD(is_share))
FIELDS(MirrorCut, FIELD(topic), FIELD(partition), FIELD(offset), FIELD(at_ms))
FIELDS(UnrewoundGroup, FIELD(topic), FIELD(partition), RAW_FIELD(group), FIELD(error))
FIELDS(RewindResults, FIELD(offsets_partitions), FIELD(failures))
FIELDS(OwnTail, FIELD(topic), FIELD(partition), FIELD(fork), FIELD(end))
FIELDS(ActiveGroup, RAW_FIELD(group), FIELD(topics))
FIELDS(TailSurvey, FIELD(tails), FIELD(groups), FIELD(lacks_groups))
FIELDS(LinkOrders, FIELD(link), FIELD(revision), FIELD(wants_progress), FIELD(seals),
       FIELD(realigned), FIELD(groups), FIELD(candidate), FIELD(cuts), FIELD(forks),
       FIELD(forgets_lost_mirrors), FIELD(realignment), FIELD(awaits_rewind), FIELD(awaits_fsync))
FIELDS(PartitionProgress, FIELD(partition), FIELD(leader_epoch), FIELD(phase),
       FIELD(high_watermark), FIELD(source_end), FIELD(lag_records), FIELD(lag_ms),
       FIELD(silent_ms), FIELD(problem), FIELD(sealed_at), FIELD(aborted), FIELD(has_caught_up),
       FIELD(proof_age_ms), FIELD(source_epoch), FIELD(has_checked_followers),
       FIELD(is_under_min_isr), FIELD(has_transactions), FIELD(lacks_start), FIELD(is_outdated),
       FIELD(last_epoch), FIELD(source_epoch_end))
FIELDS(MirrorProgress, FIELD(mirror), FIELD(attempt), FIELD(partitions))
FIELDS(OrderResults, FIELD(revision), FIELD(mirrors), FIELD(promoted), FIELD(kept_groups),
       FIELD(failed_groups), FIELD(connection_error), FIELD(cuts), FIELD(survey),
       FIELD(overtaken_groups), FIELD(is_current), FIELD(rewind), FIELD(has_failed_fsync))
FIELDS(Protection, FIELD(risk), FIELD(age_ms), FIELD(reason))
FIELDS(LinkGap, FIELD(kind), FIELD(topic), FIELD(cause), FIELD(advice))
FIELDS(MirrorReport, FIELD(topic), FIELD(source_topic), FIELD(id), FIELD(topic_id),
       FIELD(source_topic_id), FIELD(state), FIELD(partition_count), FIELD(lag_records),
       FIELD(lag_ms), FIELD(problem), FIELD(partitions), FIELD(end_offsets), FIELD(promotion),
       FIELD(protection), FIELD(committed_offsets), FIELD(is_reversed), FIELD(reversed_id),
       FIELD(origins))
FIELDS(SyncReport, FIELD(name), FIELD(age_ms), FIELD(error), FIELD(has_succeeded))
FIELDS(LinkReport, FIELD(name), FIELD(state), FIELD(options), FIELD(source_cluster_id),
       FIELD(security), FIELD(lag_records), FIELD(lag_ms), FIELD(mirrors), FIELD(syncs),
       FIELD(warnings), FIELD(is_protected), FIELD(gaps), FIELD(moved_groups), FIELD(fenced_topics))
FIELDS(LinksReport, FIELD(links), FIELD(steps), FIELD(warnings), FIELD(selected_topics),
       FIELD(waits_for))
#undef FIELDS
#undef RAW_FIELD
#undef FIELD

struct Schema {
  template <class T>
  static void visit(T& value, auto f) {
    static const T initial{};
    fields(initial, value, f);
  }
  static auto names(auto value) -> decltype(names_of(value)) { return names_of(value); }
  static std::string text(string_view bytes) { return unambiguous_utf8(bytes); }
};

template <class T>
std::string document_of(const T& value, bool has_defaults = false) {
  json::value document = json_mapper::write<Schema>(value, has_defaults);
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
  json_mapper::Reader<Schema> reader;
  if (reader.read(json::value(*std::move(object)), value)) return value;
  std::string path;
  for (const std::string& key : reader.bad_path()) path += (path.empty() ? "" : ".") + key;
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
