#include "coord/causes/setting_causes.h"

#include <algorithm>
#include <functional>
#include <optional>

#include "protocol/base/ip_address.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

constexpr size_t kInternalReplicas = 3;

// `problem` with the names of the topics for which `is_risky` returns true. nullopt if there is
// none.
std::optional<Problem> about_topics(const std::vector<TopicSafety>& topics,
                                    const std::function<bool(const TopicSafety&)>& is_risky,
                                    Problem problem) {
  std::vector<std::string> names;
  for (const TopicSafety& each : topics)
    if (is_risky(each)) names.push_back(each.topic);
  if (names.empty()) return std::nullopt;
  problem.subject = std::to_string(names.size()) + (names.size() == 1 ? " topic" : " topics");
  problem.cause += " Topics: " + list_text(names) + ".";
  return problem;
}

// Groups the brokers by their value of `key`.
std::map<std::string, std::vector<BrokerId>> by_value(const BrokerSettings& brokers,
                                                      const std::string& key) {
  std::map<std::string, std::vector<BrokerId>> values;
  for (const auto& [id, settings] : brokers)
    if (const auto found = settings.find(key); found != settings.end())
      values[found->second].push_back(id);
  return values;
}

void add_differences(const BrokerSettings& brokers, const std::string& key, Problems& problems) {
  const auto values = by_value(brokers, key);
  if (values.size() < 2) return;
  std::vector<std::string> told;
  for (const auto& [value, ids] : values) told.push_back(value + " on " + brokers_text(ids));
  problems.push_back(
      {"settings-differ", Severity::warning, key, std::nullopt,
       "The brokers have different values, so that clients are served differently by each: " +
           list_text(told) + ".",
       "Write one value for " + key +
           " into the server.properties of all brokers, and restart them one by one."});
}

}  // namespace

Problems risks_of_topics(const std::vector<TopicSafety>& topics, size_t brokers) {
  Problems problems;
  const auto add = [&](Problem problem, const std::function<bool(const TopicSafety&)>& is_risky) {
    if (auto found = about_topics(topics, is_risky, std::move(problem)))
      problems.push_back(*std::move(found));
  };
  add({"unclean-elections",
       Severity::warning,
       "",
       {},
       "unclean.leader.election.enable is true: after failures a replica may lead that lacks "
       "records, and these are lost.",
       "Set it to false, unless lost records do not matter."},
      [](const TopicSafety& each) { return each.has_unclean_elections; });
  add({"share-state-retention",
       Severity::warning,
       "",
       {},
       "Retention or compaction can delete the state of share groups, which then lose their "
       "positions.",
       "Set cleanup.policy=delete, retention.ms=-1 and retention.bytes=-1 for this topic."},
      [](const TopicSafety& each) {
        return each.topic == kShareGroupStateTopic && !each.keeps_all_records;
      });
  if (brokers < 2) return problems;
  const size_t wanted = std::min(brokers, kInternalReplicas);
  add({"one-replica",
       Severity::warning,
       "",
       {},
       "Partitions have one replica only: nobody can use them while its broker is stopped, and the "
       "records are lost with its disk.",
       "Add replicas with `quokka replication-factor --topic NAME --to " + std::to_string(wanted) +
           "`. If the controller runs Apache Kafka, use kafka-reassign-partitions.sh."},
      [](const TopicSafety& each) { return each.replicas == 1; });
  add({"min-isr-too-high",
       Severity::warning,
       "",
       {},
       "min.insync.replicas is not below the number of replicas: producers with acks=all are "
       "refused as soon as one broker stops.",
       "Add replicas to the partitions that have the fewest, or set min.insync.replicas to one "
       "less than there are replicas."},
      [](const TopicSafety& each) {
        return each.replicas > 1 && each.min_insync_replicas >= static_cast<int64_t>(each.replicas);
      });
  add({"min-isr-of-one",
       Severity::notice,
       "",
       {},
       "min.insync.replicas is 1: while other replicas are missing, records are acknowledged that "
       "only the leader has.",
       "Set min.insync.replicas=2 if acknowledged records must outlive the loss of a disk."},
      [](const TopicSafety& each) { return each.replicas > 2 && each.min_insync_replicas <= 1; });
  add({"internal-replicas",
       Severity::warning,
       "",
       {},
       "Internal topics have fewer replicas than " + std::to_string(wanted) +
           ": groups or transactions stop when a broker does.",
       "Add replicas with `quokka replication-factor --internal --to " + std::to_string(wanted) +
           "`. If the controller runs Apache Kafka, use kafka-reassign-partitions.sh."},
      [wanted](const TopicSafety& each) {
        return is_internal_topic(each.topic) && each.replicas < wanted;
      });
  return problems;
}

Problems risks_of_settings(const BrokerSettings& brokers, bool has_offsets_topic) {
  Problems problems;
  for (const auto& [value, ids] : by_value(brokers, "log.dirs")) {
    const std::vector<std::string_view> directories = between_commas(value);
    if (std::ranges::none_of(directories,
                             [](std::string_view each) { return each.starts_with("/tmp/"); }))
      continue;
    problems.push_back(
        {"log-dirs-temporary", Severity::warning, brokers_text(ids), std::nullopt,
         "log.dirs is " + value +
             ": the operating system may delete what is in /tmp, above all at a restart.",
         "Move the log directory to a disk of its own."});
  }
  for (const auto& [value, ids] : by_value(brokers, "offsets.topic.replication.factor")) {
    if (has_offsets_topic ||
        number_in<int64_t>(value).value_or(0) <= static_cast<int64_t>(brokers.size()))
      continue;
    problems.push_back(
        {"groups-cannot-start", Severity::error, brokers_text(ids), std::nullopt,
         "Consumer groups cannot start: offsets.topic.replication.factor is " + value +
             ", and there are " + std::to_string(brokers.size()) + " brokers.",
         "Start more brokers, or lower the setting in server.properties and restart."});
  }
  for (const char* key : {"authorizer.class.name", "default.replication.factor",
                          "message.max.bytes", "min.insync.replicas", "num.partitions"})
    add_differences(brokers, key, problems);
  std::vector<BrokerId> exposed;
  for (const auto& [id, settings] : brokers)
    if (has_exposed_records(settings)) exposed.push_back(id);
  if (!exposed.empty()) problems.push_back(risk_of_exposed_records(exposed));
  return problems;
}

std::optional<Problem> risk_of_descriptors(BrokerId broker, int64_t open, int64_t allowed) {
  constexpr double kFullFrom = 0.8;
  if (allowed <= 0 || static_cast<double>(open) < kFullFrom * static_cast<double>(allowed))
    return std::nullopt;
  return Problem{"file-limit",
                 Severity::warning,
                 brokers_text({broker}),
                 std::nullopt,
                 "The broker has " + std::to_string(open) +
                     " files and connections open, and may open " + std::to_string(allowed) +
                     ". At the limit it refuses clients and new partitions.",
                 "Raise the limit of open files (ulimit -n, LimitNOFILE= of systemd, --ulimit "
                 "nofile= of a container) and restart the broker."};
}

bool has_open_http_port(const std::map<std::string, std::string>& settings) {
  const auto authorizer = settings.find("authorizer.class.name"),
             port = settings.find("quokka.admin.port");
  const bool has_port = port == settings.end() || port->second != "-1";
  return authorizer != settings.end() && !authorizer->second.empty() && has_port &&
         !settings.contains("quokka.admin.password");
}

Problem risk_of_open_http_port(const std::vector<BrokerId>& brokers) {
  return {"http-port-open",
          Severity::warning,
          brokers_text(brokers),
          std::nullopt,
          "The HTTP port has no password although an authorizer is configured. ACLs do not apply "
          "there: everyone who can connect to it sees the "
          "names of all topics, groups and users.",
          "Set quokka.admin.password in server.properties, or turn the port off with "
          "quokka.admin.port=-1, and restart the broker."};
}

Problem risk_of_development_build(const std::vector<BrokerId>& brokers) {
  return {"development-build",
          Severity::notice,
          brokers_text(brokers),
          std::nullopt,
          "This is a development build, which is not for production. Most of its code is neither "
          "optimized nor hardened.",
          "For production, use the archive, the Debian package or the image, or run `make install "
          "VARIANT=shipped`."};
}

bool has_exposed_records(const std::map<std::string, std::string>& settings) {
  const auto value = [&](const char* key, std::string_view fallback) {
    const auto found = settings.find(key);
    return found == settings.end() ? fallback : trimmed(found->second);
  };
  if (!boolean_in(value("quokka.admin.records.enable", "")).value_or(false) ||
      value("quokka.admin.port", "") == "-1" || settings.contains("quokka.admin.password") ||
      settings.contains("quokka.admin.records.password"))
    return false;
  const std::string_view host = value("quokka.admin.host", "localhost");
  const std::string address = canonical_ip_address(host).value_or("");
  const bool is_loopback = host == "localhost" || address == "::1" || address.starts_with("127.");
  return !is_loopback ||
         std::ranges::contains(between_commas(value("quokka.admin.allowed.hosts", "")), "*");
}

Problem risk_of_exposed_records(const std::vector<BrokerId>& brokers) {
  return {"records-exposed",
          Severity::warning,
          brokers_text(brokers),
          std::nullopt,
          "The dashboard shows the records of all topics without a password, and "
          "quokka.admin.host or quokka.admin.allowed.hosts opens it to other machines or web "
          "sites.",
          "Set quokka.admin.records.password in server.properties, or set "
          "quokka.admin.records.enable=false, and restart the broker."};
}

const std::vector<std::string>& settings_with_risks() {
  static const std::vector<std::string> keys{"authorizer.class.name",
                                             "quokka.admin.allowed.hosts",
                                             "quokka.admin.host",
                                             "quokka.admin.password",
                                             "quokka.admin.port",
                                             "quokka.admin.records.enable",
                                             "quokka.admin.records.password",
                                             "default.replication.factor",
                                             "log.dirs",
                                             "message.max.bytes",
                                             "min.insync.replicas",
                                             "num.partitions",
                                             "offsets.topic.replication.factor"};
  return keys;
}

}  // namespace quokka
