// Recognizes that Kafka or release 0.4.0 has run on a log directory since its MetadataStamp was
// written. They do not maintain the stamp, so it proves nothing afterwards.
#pragma once

#include <string>
#include <string_view>

#include "broker/disk/disk.h"
#include "broker/log/checkpoints.h"

namespace quokka {

// Replaces the marker of another program before a new stamp is stored. The logs are still as that
// program has closed them, but the stamp is current.
inline constexpr std::string_view kCleanShutdownWithStamp =
    R"({"version":0,"brokerEpoch":-1,"quokkaReplicas":0})";
// The same for the empty marker of Kafka before 3.7, which the choice of the protocol version must
// still recognize.
inline constexpr std::string_view kEmptyShutdownWithStamp =
    R"({"version":0,"brokerEpoch":-1,"quokkaReplicas":0,"wasEmpty":true})";

// Returns false if the marker cannot be read.
inline bool has_foreign_shutdown(Disk& disk, const std::string& directory) {
  const auto marker = disk.read_file(directory + "/" + kCleanShutdownMark);
  return marker && marker->has_value() && (*marker)->find("quokkaReplicas") == std::string::npos;
}

}  // namespace quokka
