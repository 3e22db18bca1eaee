// Explains why the controller changed the leader or the ISR of a partition, for the log.
#pragma once

#include <string>
#include <vector>

#include "coord/controller/log_inquiries.h"
#include "coord/controller/picture.h"
#include "coord/view/state_change.h"

namespace quokka {

// Returns the cause of a change that the controller made because replicas failed or came back.
// `restarted` are the brokers that have registered again, but are not in the picture yet. `inquiry`
// is that of the partition, or nullptr.
std::string availability_cause(const StateChange& change, const Picture& picture,
                               const std::vector<LiveBroker>& restarted, const LogInquiry* inquiry);

// Adds the logs that an election has compared to the details of `change`, and the offsets that may
// be lost. `logs` begins with that of the winner.
void describe_compared_logs(const LeaderAndIsr& before, const std::vector<ReportedLog>& logs,
                            StateChange& change);

}  // namespace quokka
