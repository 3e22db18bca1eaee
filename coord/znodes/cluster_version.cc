#include "coord/znodes/cluster_version.h"

#include "coord/znodes/json.h"

namespace quokka::znodes {

std::string encode(const ClusterVersion& version) {
  return JsonWriter()
      .open()
      .field("version", 1)
      .field("protocol_version", version.protocol_version)
      .field("from_kafka2", version.is_from_kafka2 ? 1 : 0)
      .close()
      .take();
}

Result<ClusterVersion> parse_cluster_version(std::string_view json) {
  JsonReader reader(kClusterVersion, json);
  ClusterVersion version;
  version.protocol_version = reader.string(reader.root(), "protocol_version");
  version.is_from_kafka2 = reader.int32(reader.root(), "from_kafka2", 0) != 0;
  if (!reader.ok()) return reader.error();
  return version;
}

}  // namespace quokka::znodes
