#include "tools/commands/preflight/file_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "protocol/base/text_parts.h"
#include "tools/commands/preflight/config_rules.h"
#include "tools/commands/preflight/findings.h"

namespace quokka::preflight_tool {
namespace {

std::string meta_value(const DirectoryFacts& directory, const std::string& key) {
  const auto found = directory.meta.find(key);
  return found == directory.meta.end() ? "" : std::string(trimmed(found->second));
}

void check_permissions(const DirectoryFacts& directory, const Intent& intent, Problems& problems) {
  if (directory.is_read_only_mount) {
    problems.push_back(error("permissions", directory.path, "The file system is read-only.",
                             "Mount it for writing."));
  } else if (needs_new_owner(directory, intent)) {
    problems.push_back(
        warning("permissions", directory.path,
                fmt::format("The directory belongs to {}, and the user {} cannot write all of it.",
                            directory.owner, directory.user),
                "Change its owner after the broker has stopped, and not before."));
  } else if (directory.denied_count > 0) {
    const size_t others = directory.denied_count - 1;
    problems.push_back(error("permissions", directory.path,
                             fmt::format("The user {} lacks permissions on {}{}.", directory.user,
                                         directory.first_denied,
                                         others == 0 ? "" : fmt::format(" and on {} more", others)),
                             "Name the user of the broker with --user, or give this user access."));
  } else if (directory.user == "root" && directory.owner != "root") {
    problems.push_back(warning(
        "permissions", directory.path,
        fmt::format("A broker that runs as root creates files that the directory's owner, {}, "
                    "cannot write.",
                    directory.owner),
        fmt::format("Run the broker as {}.", directory.owner)));
  }
}

void check_identity(const DirectoryFacts& directory, const Facts& facts, Problems& problems) {
  if (meta_value(directory, "version") == "1") {
    problems.push_back(
        error("kraft", directory.path, "The directory belongs to a broker in KRaft mode."));
    return;
  }
  const std::string advice = "Check log.dirs, and that this is the right file for this machine.";
  const std::optional<BrokerId> id = facts.file->broker_id;
  const std::string stored_id = meta_value(directory, "broker.id");
  if (id && !stored_id.empty() && stored_id != std::to_string(id->value))
    problems.push_back(error(
        "wrong-directory", directory.path,
        fmt::format("The directory belongs to broker {}, not to broker {}.", stored_id, id->value),
        advice));
  const std::string cluster_id = meta_value(directory, "cluster.id");
  if (facts.cluster && !cluster_id.empty() && cluster_id != facts.cluster->id)
    problems.push_back(error("wrong-directory", directory.path,
                             fmt::format("The directory belongs to the cluster {}, not to {}.",
                                         cluster_id, facts.cluster->id),
                             advice));
  if (directory.meta.empty() && directory.denied_count == 0)
    problems.push_back(warning("unused-directory", directory.path,
                               "The directory has no meta.properties, so no broker has used it.",
                               advice));
}

void check_strays(const DirectoryFacts& directory, const Route& route, Problems& problems) {
  if (!directory.has_strays || !route.target || *route.target >= KafkaRelease{3, 7}) return;
  problems.push_back(
      error("stray-directory", directory.path,
            "Kafka before 3.7 can fail to start if a directory's name ends in -stray.",
            "Move those directories out of the log directory. They hold records that were set "
            "aside, which `quokka stray` can read anywhere."));
}

void check_file_in_cluster(const FileFacts& file, const ClusterFacts& cluster, const Route& route,
                           Problems& problems) {
  if (file.broker_id && !cluster.view->is_live(*file.broker_id) &&
      !std::ranges::contains(route.down, *file.broker_id))
    problems.push_back(warning("unknown-broker", file.path,
                               fmt::format("The file is for {}, which is not part of this cluster.",
                                           subject_of(*file.broker_id)),
                               "Check --config and --bootstrap-server."));
  // The steps of the offline way overwrite the version.
  if (route.way != Way::live || !file.protocol || file.protocol == route.protocol) return;
  const auto own = std::ranges::find(cluster.brokers, file.broker_id, &BrokerFacts::id);
  if (own != cluster.brokers.end() && own->protocol == file.protocol) return;
  problems.push_back(
      error("protocol-version", file.path,
            fmt::format("The file sets {} to {}, but the cluster runs with {}.",
                        kProtocolVersionKey, file.protocol->str(), route.protocol->str()),
            "Do not change the version and the kind of broker in one restart. Write the cluster's "
            "version into the file, or finish the upgrade first."));
}

// Kafka 3 ignores host.name and port. Quokka may obey them if the protocol version is 2.x and no
// Kafka broker is running to tell it the real release.
void check_keys_of_kafka2(const FileFacts& file, const ClusterFacts& cluster, const Route& route,
                          Problems& problems) {
  constexpr KafkaRelease kKafka3{3, 0};
  const auto is_kafka3 = [&](const BrokerFacts& broker) {
    return broker.kind == BrokerKind::kafka && broker.release >= kKafka3;
  };
  if (!route.protocol || *route.protocol >= kKafka3 ||
      std::ranges::none_of(cluster.brokers, is_kafka3))
    return;
  for (const std::string key : {"host.name", "port", "advertised.host.name", "advertised.port"}) {
    const char* const newer = key.starts_with("advertised.") ? "advertised.listeners" : "listeners";
    if (file.configs.contains(key) && !file.configs.contains(newer))
      problems.push_back(error("config", file.path,
                               "Kafka 3 ignores " + key +
                                   ", but Quokka may obey it at this protocol version, and would "
                                   "then use another address.",
                               "Delete the key."));
  }
}

}  // namespace

bool needs_new_owner(const DirectoryFacts& directory, const Intent& intent) {
  return !intent.user.empty() && directory.user != directory.owner && directory.denied_count > 0 &&
         !directory.is_out_of_reach;
}

void check_file(const Facts& facts, const Intent& intent, const Route& route, Problems& problems) {
  const FileFacts& file = *facts.file;
  for (const FileProblem& each : file.problems) {
    const bool names_key = each.message.contains(each.key);
    const std::string cause = names_key ? each.message : each.key + ": " + each.message;
    if (!intent.is_back)
      problems.push_back(each.severity == Severity::error ? error("config", file.path, cause)
                                                          : warning("config", file.path, cause));
    else if (each.severity == Severity::error)
      problems.push_back(warning("config", file.path, "Quokka rejects the file: " + cause,
                                 "Check whether Kafka accepts it."));
  }
  if (route.target) check_configs_for_kafka(file.configs, *route.target, file.path, problems);
  if (intent.is_back && file.has_byte_order_mark)
    problems.push_back(warning("config", file.path,
                               "The file begins with a byte order mark. Kafka misreads the first "
                               "line of such a file, and all of it if it is in UTF-16.",
                               "Save it as UTF-8 without a byte order mark."));
  for (const DirectoryFacts& directory : file.directories) {
    check_permissions(directory, intent, problems);
    check_identity(directory, facts, problems);
    check_strays(directory, route, problems);
  }
  if (!facts.cluster) return;
  check_file_in_cluster(file, *facts.cluster, route, problems);
  if (!intent.is_back) check_keys_of_kafka2(file, *facts.cluster, route, problems);
}

}  // namespace quokka::preflight_tool
