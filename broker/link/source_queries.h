// Reads the topic configs, group offsets, ACLs and links of a source cluster.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "broker/link/source_client.h"
#include "coord/link/command.h"
#include "coord/link/copy_rules.h"

namespace quokka::links {

// `source` must have described the cluster. Each `done` runs as a callback of that client does.

// Every topic gets a result.
using ConfigsByTopic = std::map<std::string, Result<SourceConfigs>>;
void read_source_configs(SourceClient& source, const std::vector<std::string>& topics,
                         Function<void(ConfigsByTopic)> done);

struct SourceGroup {
  struct Committed {
    int64_t offset = -1;
    std::string metadata;
  };
  bool has_members = false;
  std::map<TopicPartition, Committed> offsets{};
};
struct SourceGroups {
  std::map<std::string, SourceGroup> groups{};
  Status status{};  // the first error. The groups that it concerns are missing.
};
// Reads the groups that match the link's patterns. If `stable_topics` is not empty, it reads only
// those topics, and an offset in an open transaction is an error.
void read_source_groups(SourceClient& source, const SourceCluster& cluster,
                        const LinkOptions& options, std::set<std::string> stable_topics,
                        Function<void(SourceGroups)> done);

void read_source_acls(SourceClient& source, Function<void(Result<std::vector<LinkedAcl>>)> done);

// Returns the stored state of the source's own links. Apache Kafka has none.
void read_source_links(SourceClient& source, Function<void(Result<std::vector<LinkReport>>)> done);
// Returns the topics that these links mirror from the cluster with this id.
std::set<std::string> echoes_of(const std::vector<LinkReport>& links,
                                const std::string& cluster_id);

}  // namespace quokka::links
