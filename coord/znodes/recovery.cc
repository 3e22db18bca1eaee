#include "coord/znodes/recovery.h"

#include <algorithm>
#include <iterator>

#include "coord/znodes/json.h"

namespace quokka::znodes {

std::vector<BrokerId> Generation::awaited() const {
  std::vector<BrokerId> ids;
  std::ranges::set_difference(members, reported, std::back_inserter(ids));
  return ids;
}

std::string encode(const Generation& generation) {
  JsonWriter json;
  json.open().field("version", 1).field("generation", generation.number);
  json.ids("members", generation.members).ids("reported", generation.reported);
  if (!generation.scanned.empty()) json.ids("scanned", generation.scanned);
  if (generation.is_mixed) json.field("mixed", 1);
  json.ids("ahead", generation.ahead).field("applied", generation.is_applied ? 1 : 0);
  return json.field("confirmed", generation.is_confirmed ? 1 : 0).close().take();
}

Result<Generation> parse_generation(std::string_view text) {
  if (text.empty()) return Generation();
  JsonReader reader(kGeneration, text);
  const JsonValue& root = reader.root();
  const auto brokers = [&](std::string_view key) {
    std::set<BrokerId> ids;
    if (const JsonValue* list = reader.find(root, key))
      for (const int32_t id : reader.int32s(*list, key)) ids.emplace(id);
    return ids;
  };
  reader.integer(root, "version", 1, 1);
  Generation generation{static_cast<int32_t>(reader.integer(root, "generation", 0, INT32_MAX / 2)),
                        brokers("members"),
                        brokers("reported"),
                        reader.integer(root, "applied", 0, 1) == 1,
                        reader.integer(root, "confirmed", 0, 1) == 1,
                        brokers("ahead"),
                        brokers("scanned"),
                        reader.int32(root, "mixed", 0) != 0};
  if (!reader.ok()) return reader.error();
  return generation;
}

std::string stamp_path(BrokerId broker) {
  return std::string(kStamps) + "/" + std::to_string(broker.value);
}

std::string term_stamp_path(const TermStamp& stamp) {
  return "/cluster/quokka_terms/" + std::to_string(stamp.epoch().value % 1024);
}

std::string encode(const TermStamp& stamp) {
  JsonWriter json;
  json.open().field("version", 1).field("term", stamp.term);
  return json.field("count", stamp.count).close().take();
}

bool lacks_term_stamp(std::string_view stored, const TermStamp& known) {
  if (known.count == 0) return false;
  JsonReader reader("a term stamp", stored);
  const TermStamp found{reader.integer(reader.root(), "term", 0, INT64_MAX),
                        reader.integer(reader.root(), "count", 0, INT64_MAX)};
  return !reader.ok() || (found.epoch() <= known.epoch() && !found.covers(known));
}

std::string encode(const ControllerRun& run) {
  JsonWriter json;
  json.open().field("version", 1).field("first_epoch", run.first.value);
  return json.field("last_epoch", run.last.value).close().take();
}

ControllerRun extend_controller_run(std::string_view stored, ControllerEpoch won) {
  JsonReader reader(kControllerRun, stored);
  const ControllerEpoch first(reader.int32(reader.root(), "first_epoch"));
  const bool is_unbroken = reader.int32(reader.root(), "last_epoch") == won.value - 1;
  return {reader.ok() && is_unbroken ? first : won, won};
}

}  // namespace quokka::znodes
