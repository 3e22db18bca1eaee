// The subsystem that explains the rebalances and the lag of the groups that this broker
// coordinates.
#pragma once

#include <string>

#include "broker/group/group_values.h"
#include "broker/insight/insight.h"
#include "broker/subsystem/node_context.h"
#include "coord/causes/lag_causes.h"

namespace quokka {

// The node owns it and calls it on the coordination loop. It measures lag with the connections of
// Insight, and only for a group that the question names.
class GroupDiagnosis final : public Subsystem {
 public:
  GroupDiagnosis(NodeContext& context, Insight& insight)
      : context_(context),
        groups_(context.services().get<GroupCoordinator>()),
        lookups_(insight.lags().lookup_ports()) {}

  void find_problems(const Question& question, Function<void(Problems)> done) override;

 private:
  Async<Problems> explain_groups(Question question);
  Async<Problems> explain_loading_group(std::string group);
  Async<Problems> explain_group(GroupOverview group, bool is_asked);
  void add_readers(const GroupDescription& description, GroupReading& reading) const;
  void add_readers(const ConsumerGroupDescription& description, GroupReading& reading) const;
  void add_reader(const std::string& member, const AssignedPartitions& assigned,
                  GroupReading& reading) const;
  // Explains the group's lag on the partitions that `reading` assigns to members.
  Async<Problems> measure_lag(GroupReading reading);

  NodeContext& context_;
  GroupCoordinator& groups_;
  const UnreadRecords::Ports& lookups_;
  Scope scope_{context_.loop()};
};

}  // namespace quokka
