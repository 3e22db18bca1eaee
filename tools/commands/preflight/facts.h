// The facts on which `quokka preflight` bases its verdict. The surveys gather them, and the rules
// read nothing else. PURE.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "coord/balance/report.h"
#include "coord/causes/problem.h"
#include "coord/link/command.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/properties.h"
#include "protocol/client/host_port.h"
#include "tools/commands/preflight/release_number.h"

namespace quokka::preflight_tool {

inline constexpr const char* kProtocolVersionKey = "inter.broker.protocol.version";

// A fact that a survey tried to get and could not.
struct Gap {
  std::string subject;  // "broker 2"
  std::string cause;
  std::string advice;
};

enum class BrokerKind : uint8_t { unreachable, kafka, kraft, quokka };

struct BrokerFacts {
  BrokerId id;
  HostPort address;
  BrokerKind kind = BrokerKind::unreachable;
  KafkaRelease release = {};                  // only for Kafka, with ZooKeeper or KRaft
  std::optional<KafkaRelease> protocol = {};  // inter.broker.protocol.version in force
  // The configs that are set, without defaults and without those whose value the broker hides.
  Properties static_configs = {};
  Properties dynamic_configs = {};  // of this broker or of all brokers
  std::vector<std::string> offline_directories = {};
};

struct TopicFacts {
  Properties own_configs = {};  // set for this topic; a hidden value is empty
  // These two may be inherited from the broker.
  int32_t min_insync_replicas = 1;
  std::optional<KafkaRelease> message_format = {};
};

// A group that uses the consumer protocol of KIP-848.
struct ConsumerProtocolGroup {
  std::string id;
  bool has_members = false;
  bool has_classic_members = false;  // it was converted when a member of the new protocol joined
  bool has_regular_expressions = false;
};

struct ShareGroup {
  std::string id;
  bool has_members = false;
};

struct ClusterFacts {
  std::string id;
  ClusterViewPtr view;
  std::vector<BrokerFacts> brokers;  // the live ones, in ascending order
  std::map<std::string, TopicFacts> topics;
  std::vector<ConsumerProtocolGroup> consumer_protocol_groups;
  std::vector<ShareGroup> share_groups;
  std::vector<std::string> groups_with_configs;
  std::vector<TopicPartition> reassignments;
  std::optional<BalanceReport> balancer;  // only for the way back, if the controller has one
  std::vector<links::LinkReport> links;   // only for the way back, and without lag
  bool has_unconfirmed_restore = false;   // only for the way back
};

// One entry of log.dirs.
struct DirectoryFacts {
  std::string path;
  std::string user = {};   // whose permissions were checked
  std::string owner = {};  // of the directory
  bool is_read_only_mount = false;
  bool is_out_of_reach = false;   // the user cannot enter a directory above it
  size_t denied_count = 0;        // entries that the user cannot read and write
  std::string first_denied = {};  // the path of one of them
  Properties meta = {};           // meta.properties; empty if there is none
  bool has_strays = false;
};

struct FileProblem {
  Severity severity = Severity::error;
  std::string key;
  std::string message;
};

struct FileFacts {
  std::string path;
  Properties configs;  // as written, without resolving config providers
  bool has_byte_order_mark = false;
  std::vector<FileProblem> problems;  // from `quokka-broker --check`
  std::optional<BrokerId> broker_id;  // from the file, or else from meta.properties
  std::optional<KafkaRelease> protocol;
  std::vector<DirectoryFacts> directories;
};

struct Facts {
  std::optional<ClusterFacts> cluster;
  std::optional<FileFacts> file;
  std::vector<Gap> gaps;
};

// What the operator wants to do.
struct Intent {
  bool is_back = false;                     // from Quokka to Kafka
  std::optional<KafkaRelease> target = {};  // the release to go back to, if it was given
  // These are repeated in the commands of the steps.
  std::string command_config = {};
  std::string user = {};
};

}  // namespace quokka::preflight_tool
