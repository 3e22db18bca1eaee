// /cluster/quokka_known_brokers: the registrations that the controller knew when it last wrote
// partition states. Kafka and earlier releases ignore this znode.
//
//     {"version":1,"controller_epoch":<epoch>,"brokers":{"<broker id>":<broker epoch>,...}}
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"

namespace quokka::znodes {

inline constexpr std::string_view kKnownBrokers = "/cluster/quokka_known_brokers";

struct KnownBrokers {
  ControllerEpoch controller_epoch;
  std::map<BrokerId, BrokerEpoch> epochs;
};

std::string encode(const KnownBrokers& known);
Result<KnownBrokers> parse_known_brokers(std::string_view text);

}  // namespace quokka::znodes
