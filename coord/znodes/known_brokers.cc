#include "coord/znodes/known_brokers.h"

#include <boost/json/value.hpp>

#include "coord/znodes/json.h"
#include "protocol/base/text_parts.h"

namespace quokka::znodes {

std::string encode(const KnownBrokers& known) {
  JsonWriter json;
  json.open().field("version", 1).field("controller_epoch", known.controller_epoch.value);
  json.open("brokers");
  for (const auto& [id, epoch] : known.epochs) json.field(std::to_string(id.value), epoch.value);
  return json.close().close().take();
}

Result<KnownBrokers> parse_known_brokers(std::string_view text) {
  JsonReader reader(kKnownBrokers, text);
  KnownBrokers known{ControllerEpoch(reader.int32(reader.root(), "controller_epoch")), {}};
  for (const auto& [key, epoch] : reader.fields(reader.root(), "brokers")) {
    const std::optional<int32_t> id = number_in<int32_t>(std::string(key));
    if (id && epoch.is_int64())
      known.epochs[BrokerId(*id)] = BrokerEpoch(epoch.get_int64());
    else
      reader.fail("brokers", "must map broker ids to broker epochs");
  }
  if (!reader.ok()) return reader.error();
  return known;
}

}  // namespace quokka::znodes
