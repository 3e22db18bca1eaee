#include "coord/znodes/cluster_version.h"

#include "coord/znodes/json.h"

namespace quokka::znodes {

std::string encode(const ClusterVersion& version) {
  JsonWriter json;
  json.open().field("version", 1).field("protocol_version", version.protocol_version);
  json.field("from_kafka2", version.is_from_kafka2 ? 1 : 0);
  if (!version.highest_version.empty()) json.field("highest_version", version.highest_version);
  return json.close().take();
}

Result<ClusterVersion> parse_cluster_version(std::string_view json) {
  JsonReader reader(kClusterVersion, json);
  ClusterVersion version;
  version.protocol_version = reader.string(reader.root(), "protocol_version");
  version.is_from_kafka2 = reader.int32(reader.root(), "from_kafka2", 0) != 0;
  version.highest_version = reader.string(reader.root(), "highest_version", "");
  if (!reader.ok()) return reader.error();
  return version;
}

}  // namespace quokka::znodes
