// Computes the lag of consumer groups. It reads the committed offsets from the coordinators, and
// the end offsets and first unread records from the partition leaders. It uses only the Kafka
// protocol, so it also works with Apache Kafka brokers, and equally for old and new clients.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/insight/unread_records.h"
#include "broker/peers/broker_link.h"
#include "broker/request/gathering.h"
#include "coord/causes/lag_causes.h"
#include "protocol/base/function.h"
#include "protocol/messages/offset_fetch.h"

namespace quokka {

// Computes the lag of the groups of some coordinators once. The object keeps itself alive until it
// has called `done`, and is used only on the thread of its loop.
class GroupLags : public std::enable_shared_from_this<GroupLags> {
 public:
  static constexpr size_t kGroupsMax = 2000;    // per coordinator; further groups are left out
  static constexpr size_t kGroupsAtOnce = 100;  // per request

  // `done` gets the groups sorted by name. Brokers that do not respond within `patience` are left
  // out.
  using Ports = UnreadRecords::Ports;
  using Done = Function<void(std::vector<GroupLag>)>;
  static void look(Ports ports, const std::vector<BrokerId>& coordinators, Duration patience,
                   Done done);

  GroupLags(Ports ports, Duration patience, Done done)
      : ports_(ports), patience_(patience), done_(std::move(done)) {}

 private:
  template <class Response, class Request>
  void ask(BrokerId broker, const Request& request, int16_t version, Gathering& gathering,
           Function<void(const Response&)> take);
  void list_groups(BrokerId coordinator, const std::shared_ptr<Gathering>& gathering);
  void describe(BrokerId coordinator, const std::vector<std::string>& names,
                const std::shared_ptr<Gathering>& gathering);
  void describe_consumer_group(BrokerId coordinator, const std::string& name, Gathering& gathering);
  void fetch_offsets(BrokerId coordinator, const std::vector<std::string>& names,
                     Gathering& gathering);
  void fetch_offsets_of_one(BrokerId coordinator, const std::string& name, Gathering& gathering);
  template <class Topics>
  void take_offsets(std::string_view group, const Topics& topics);
  void finish(const std::vector<ReadPosition>& positions);

  const Ports ports_;
  const Duration patience_;
  Done done_;
  std::map<std::string, GroupLag, std::less<>> groups_;
  std::vector<ReadPosition> positions_;
};

}  // namespace quokka
