#include "coord/balance/balance_json.h"

#include <array>
#include <optional>
#include <utility>

#include "protocol/base/json_mapper.h"
#include "protocol/base/json_object.h"

namespace quokka {
namespace balance_json {
namespace {

namespace json = boost::json;

// Each of these functions lists the fields of one struct, for both writing and reading.

void members(auto& visit, BalanceCommand& m) {
  visit("action", m.action);
  visit("execute", m.execute);
  visit("brokers", m.brokers);
  visit("undo", m.undo);
  visit("topic_patterns", m.topic_patterns);
  visit("replication_factor", m.replication_factor);
  visit("throttle", m.throttle);
}

void members(auto& visit, BrokerShare& m) {
  visit("replicas", m.replicas);
  visit("leaders", m.leaders);
  visit("bytes", m.bytes);
  visit("traffic", m.traffic);
}

void members(auto& visit, BrokerReport& m) {
  visit("id", m.id);
  visit("rack", m.rack);
  visit("is_live", m.is_live);
  visit("is_decommissioned", m.is_decommissioned);
  visit("is_in_maintenance", m.is_in_maintenance);
  visit("may_stop", m.may_stop);
  visit("disk_percent", m.disk_percent);
  visit("now", m.now);
  visit("after", m.after);
}

void members(auto& visit, MoveReport& m) {
  visit("topic", m.partition.topic);
  visit("partition", m.partition.partition.value);
  visit("reason", m.reason);
  visit("from", m.from);
  visit("to", m.to);
  visit("from_dir", m.from_dir);
  visit("to_dir", m.to_dir);
  visit("bytes", m.bytes);
  visit("copied_bytes", m.copied_bytes);
  visit("is_running", m.is_running);
  visit("stall", m.stall);
}

void members(auto& visit, BlockedMove& m) {
  visit("topic", m.partition.topic);
  visit("partition", m.partition.partition.value);
  visit("reason", m.reason);
  visit("obstacle", m.obstacle);
  visit("message", m.message);
}

void members(auto& visit, BalanceProgress& m) {
  visit("moves_left", m.moves_left);
  visit("moves_running", m.moves_running);
  visit("moves_stalled", m.moves_stalled);
  visit("bytes_left", m.bytes_left);
  visit("moves_done", m.moves_done);
  visit("bytes_done", m.bytes_done);
  visit("bytes_per_second", m.bytes_per_second);
  visit("seconds_left", m.seconds_left);
  visit("partitions_blocked", m.partitions_blocked);
}

void members(auto& visit, BalanceReport& m) {
  visit("controller", m.controller);
  visit("is_automatic", m.is_automatic);
  visit("is_dry_run", m.is_dry_run);
  visit("state", m.state);
  visit("throttle", m.throttle);
  visit("notes", m.notes);
  visit("progress", m.progress);
  visit("brokers", m.brokers);
  visit("moves", m.moves);
  visit("blocked", m.blocked);
  visit("awaits_store", m.awaits_store);
}

void members(auto& visit, ReplicationFactorChange& m) {
  visit("topic_patterns", m.topic_patterns);
  visit("replication_factor", m.replication_factor);
  visit("newest_topic", m.newest_topic);
}

void members(auto& visit, BalanceIntentions& m) {
  visit("version", m.version);
  visit("decommissioned", m.decommissioned);
  visit("maintenance", m.maintenance);
  visit("is_paused", m.is_paused);
  visit("evening_out", m.evening_out);
  visit("is_filling", m.is_filling);
  visit("replication_factors", m.replication_factors);
  visit("settled", m.settled);
  visit("lost", m.lost);
  visit("requested_throttle", m.requested_throttle);
  visit("throttle", m.throttle);
}

void members(auto& visit, StoredMove& m) {
  visit("topic", m.partition.topic);
  visit("partition", m.partition.partition.value);
  visit("reason", m.reason);
  visit("from", m.from);
  visit("to", m.to);
  visit("from_dir", m.from_dir);
  visit("to_dir", m.to_dir);
  visit("bytes", m.bytes);
  visit("kafka_brokers", m.kafka_brokers);
}

void members(auto& visit, KafkaThrottle& m) {
  visit("broker", m.broker);
  visit("rate", m.rate);
  visit("topic", m.partition.topic);
  visit("partition", m.partition.partition.value);
}

void members(auto& visit, StoredMoves& m) {
  visit("version", m.version);
  visit("moves", m.moves);
  visit("kafka_throttles", m.kafka_throttles);
}

constexpr BalanceAction last_of(BalanceAction) { return BalanceAction::cancel; }
constexpr BalanceState last_of(BalanceState) { return BalanceState::blocked; }
constexpr MoveReason last_of(MoveReason) { return MoveReason::leader; }
constexpr Obstacle last_of(Obstacle) { return Obstacle::deleting; }

struct Schema {
  static void visit(auto& value, auto f) { members(f, value); }
  template <class Enum, size_t kLast = static_cast<size_t>(last_of(Enum()))>
  static auto names(Enum) {
    std::array<std::string_view, kLast + 1> all;
    for (size_t i = 0; i <= kLast; ++i) all[i] = name(static_cast<Enum>(i));
    return all;
  }
  static std::string_view text(std::string_view bytes) { return bytes; }
};

template <class T>
Result<T> parse(std::string_view text, const std::string& subject, bool is_strict) {
  std::optional<json::object> document = parse_json_object(text);
  if (!document) return invalid_request(subject + " is not a JSON object.");
  T value;
  json_mapper::Reader<Schema> reader(is_strict);
  if (reader.read(json::value(*std::move(document)), value)) return value;
  return invalid_request(subject + " has an unknown key or an invalid value: " +
                         reader.bad_path().back().substr(0, 100) + ".");
}

template <class T>
Result<T> parse_znode(std::string_view text, std::string_view path) {
  if (text.empty()) return T();
  const std::string subject = "Znode " + std::string(path);
  Result<T> value = parse<T>(text, subject, false);
  if (!value || value->version == T().version) return value;
  return invalid_request(subject + " has format version " + std::to_string(value->version) +
                         ", which a later release wrote.");
}

template <class T>
std::string serialize(T value) {
  return json::serialize(json_mapper::write<Schema>(value));
}

}  // namespace
}  // namespace balance_json

std::string json_of(const BalanceCommand& command) { return balance_json::serialize(command); }
std::string json_of(const BalanceReport& report) { return balance_json::serialize(report); }
std::string json_of(const BalanceIntentions& intentions) {
  return balance_json::serialize(intentions);
}
std::string json_of(const StoredMoves& moves) { return balance_json::serialize(moves); }

Result<BalanceIntentions> parse_balance_intentions(std::string_view json) {
  return balance_json::parse_znode<BalanceIntentions>(json, kBalanceIntentionsPath);
}

Result<StoredMoves> parse_stored_moves(std::string_view json) {
  return balance_json::parse_znode<StoredMoves>(json, kBalanceMovesPath);
}

Result<BalanceCommand> parse_balance_command(std::string_view json) {
  if (json.size() > kBalanceCommandBytesMax)
    return invalid_request("The balancer command is longer than " +
                           std::to_string(kBalanceCommandBytesMax) +
                           " bytes. Name the topics with a regular expression.");
  return balance_json::parse<BalanceCommand>(json, "The balancer command", true);
}

Result<BalanceReport> parse_balance_report(std::string_view json) {
  return balance_json::parse<BalanceReport>(json, "The balancer's report", false);
}

std::string_view name(BalanceAction action) {
  static constexpr std::array<std::string_view, 7> kNames{
      "balance", "decommission", "maintenance", "replication-factor", "pause", "resume", "cancel"};
  return kNames.at(static_cast<size_t>(action));
}

std::string_view name(BalanceState state) {
  static constexpr std::array<std::string_view, 5> kNames{"idle", "working", "waiting", "paused",
                                                          "blocked"};
  return kNames.at(static_cast<size_t>(state));
}

}  // namespace quokka
