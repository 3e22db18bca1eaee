#include "coord/controller/events.h"

#include <ranges>
#include <sstream>
#include <utility>

namespace quokka {
namespace {

constexpr size_t kListedMax = 10;

void print(std::ostream& out, const std::string& name) { out << name; }
void print(std::ostream& out, BrokerId id) { out << id; }
void print(std::ostream& out, const TopicPartition& tp) { out << tp; }
void print(std::ostream& out, const LiveBroker& broker) {
  out << broker.view.id << "@" << broker.epoch;
}
void print(std::ostream& out, const TopicAssignment& topic) { out << topic.name; }
void print(std::ostream& out, const ReassignRequest& request) {
  out << request.tp << (request.target ? " to " + str(*request.target) : std::string(" cancelled"));
}
void print(std::ostream& out, const AlterIsr& asked) {
  if (asked.topic_id.is_zero())
    out << asked.topic;
  else
    out << asked.topic_id;
  out << "-" << asked.partition << " isr " << str(asked.isr);
}
void print(std::ostream& out, const std::pair<const TopicPartition, Replicas>& entry) {
  out << entry.first << " to " << str(entry.second);
}
void print(std::ostream& out,
           const std::pair<const TopicPartition, std::optional<LeaderAndIsr>>& entry) {
  out << entry.first;
}
void print(std::ostream& out, const std::pair<const TopicPartition, ReplicaAnswer>& entry) {
  out << entry.first << " " << name(entry.second.error);
}
void print(std::ostream& out, const std::pair<const TopicPartition, ReplicaLog>& entry) {
  out << entry.first << " ends at " << entry.second.end;
}

// "a, b, c and 7 more"
template <class Items>
std::string listed(const Items& items) {
  std::ostringstream out;
  size_t count = 0;
  for (const auto& item : items) {
    if (count == kListedMax) {
      out << " and " << items.size() - count << " more";
      break;
    }
    if (count++ > 0) out << ", ";
    print(out, item);
  }
  return out.str();
}

// An overload for each event, in their order.
struct Describer {
  std::ostream& out;

  void operator()(const ControllerElected& event) const {
    out << "ControllerElected: epoch " << event.controller_epoch << ", brokers "
        << listed(event.brokers) << ", " << event.topics.size() << " topics";
  }
  void operator()(const BrokersChanged& event) const {
    out << "BrokersChanged: " << listed(event.brokers);
  }
  void operator()(const TopicsChanged& event) const {
    out << "TopicsChanged: " << event.names.size() << " topics, added " << listed(event.added);
  }
  void operator()(const TopicChanged& event) const {
    out << "TopicChanged: " << event.name << (event.topic ? "" : " is gone");
  }
  void operator()(const TopicDeletionsRequested& event) const {
    out << "TopicDeletionsRequested: " << listed(std::views::keys(event.topics));
  }
  void operator()(const PartitionStatesRepaired& event) const {
    out << "PartitionStatesRepaired: " << listed(event.states);
  }
  void operator()(const PreferredElectionRequested& event) const {
    out << "PreferredElectionRequested: " << listed(event.partitions);
  }
  void operator()(const ReassignmentZnodeChanged& event) const {
    out << "ReassignmentZnodeChanged: " << listed(event.partitions);
  }
  void operator()(const UncleanElectionEnabled& event) const {
    out << "UncleanElectionEnabled: " << event.topic.value_or("all topics");
  }
  void operator()(const LogDirsFailed& event) const {
    out << "LogDirsFailed: brokers " << listed(event.brokers);
  }
  void operator()(const MaintenanceChanged& event) const {
    out << "MaintenanceChanged: brokers " << listed(event.brokers);
  }
  void operator()(const RetiredBrokersChanged& event) const {
    out << "RetiredBrokersChanged: brokers " << listed(event.brokers);
  }
  void operator()(const SuspicionsChanged& event) const {
    out << "SuspicionsChanged: " << event.suspicions.suspects.size() << " suspects, on probation "
        << listed(event.suspicions.on_probation);
  }
  void operator()(const ControlledShutdownRequested& event) const {
    out << "ControlledShutdownRequested: broker " << event.broker << "@" << event.broker_epoch;
  }
  void operator()(const AlterPartitionRequested& event) const {
    out << "AlterPartitionRequested: leader " << event.request.broker << "@"
        << event.request.broker_epoch << ", " << listed(event.request.partitions);
    if (!event.merged.empty()) out << ", and " << event.merged.size() << " other leaders";
  }
  void operator()(const ReassignmentsRequested& event) const {
    out << "ReassignmentsRequested: " << listed(event.requests);
  }
  void operator()(const ElectionsRequested& event) const {
    out << "ElectionsRequested: "
        << (event.type == ElectionType::unclean ? "unclean " : "preferred ")
        << listed(event.partitions);
  }
  void operator()(const LeaderAndIsrAnswered& event) const {
    out << "LeaderAndIsrAnswered: broker " << event.broker << "@" << event.broker_epoch << ", "
        << listed(event.partitions);
  }
  void operator()(const LogsProbed& event) const {
    out << "LogsProbed: broker " << event.broker << "@" << event.broker_epoch << ", "
        << listed(event.partitions);
  }
  void operator()(const RecordsCompared& event) const {
    out << "RecordsCompared: " << event.partitions.size() << " partitions";
  }
  void operator()(const StopReplicaAnswered& event) const {
    out << "StopReplicaAnswered: broker " << event.broker << "@" << event.broker_epoch << ", "
        << listed(event.partitions);
  }
  void operator()(const LeaderImbalanceCheckDue&) const { out << "LeaderImbalanceCheckDue"; }
  void operator()(const TopicRemovalsDue&) const { out << "TopicRemovalsDue"; }
  void operator()(const PostponedMetadataDue&) const { out << "PostponedMetadataDue"; }
  void operator()(const MetadataOutdated& event) const {
    out << "MetadataOutdated: " << listed(event.brokers);
  }
  void operator()(const LogInquiryHalfOver&) const { out << "LogInquiryHalfOver"; }
  void operator()(const UncleanElectionsAllowed& event) const {
    out << "UncleanElectionsAllowed: " << listed(event.topics);
  }
  void operator()(const WritesFinished& event) const {
    size_t done = 0;
    for (const StateOutcome& outcome : event.outcomes) done += outcome.done ? 1 : 0;
    out << "WritesFinished: " << done << " of " << event.outcomes.size() << " partition states";
  }
};

}  // namespace

std::string describe(const ControllerEvent& event) {
  std::ostringstream out;
  std::visit(Describer{out}, event);
  return out.str();
}

}  // namespace quokka
