// Decides whether a connection to a listener for clients comes from a registered broker.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/peers/broker_client.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/client/name_resolver.h"

namespace quokka {

// During a rolling change of the inter-broker or control plane listener, other brokers connect to a
// listener that this broker's own configs leave to clients. Such a connection is recognized if a
// broker that is registered in ZooKeeper
//   1. is configured to use that listener, which it reports through DescribeConfigs, and
//   2. advertises a host that resolves to the source address of the connection.
// Kafka's brokers can be checked in the same way as Quokka's. While all brokers have the same
// configs, the first condition rejects every connection, also those from a broker's machine.
//
// The registrations are read from ZooKeeper, because the controller itself must be recognized
// before it can send metadata. ListenerSubsystem owns this object and calls it on the coordination
// loop.
class BrokerRecognition {
 public:
  // A survey reads all registrations. Clients can trigger surveys, so there is a pause after each.
  static constexpr Duration kSurveyPause = Duration::millis(250);
  static constexpr Duration kSurveyTimeout = Duration::seconds(5);
  static constexpr size_t kWaitingMax = 1000;

  struct Settings {
    BrokerId self;
    LinkSettings link;           // for DescribeConfigs
    bool checks_address = true;  // false: only the first condition applies
  };
  // All must outlive this object.
  struct Ports {
    Loop& loop;
    Streams& streams;
    ZookeeperSession& session;
    NameLookups& lookups;
  };
  using Verdict = Function<void(bool is_broker)>;

  BrokerRecognition(Settings settings, Ports ports);
  ~BrokerRecognition();

  // Calls `verdict` once, possibly inline. A connection is accepted as soon as a broker matches. It
  // is rejected when a survey that began after this call has ended without a match.
  void check(std::string listener, std::string address, Verdict verdict);
  // Rejects the pending checks and all later ones.
  void close();

 private:
  struct Check {
    std::string listener;
    std::string address;
    Verdict verdict;
  };
  using ListenerNames = std::set<std::string>;
  struct Survey;

  template <class Step>
  auto survey_step(Step step);
  void begin_survey();
  void read_registration(BrokerId id);
  void ask_for_listeners(const BrokerView& broker);
  void resolve_hosts(const BrokerView& broker, const ListenerNames& listeners);
  bool matches(const Check& check) const;
  void accept_matches();
  void end_survey();

  const Settings settings_;
  const Ports ports_;
  NameResolver resolver_;
  // The listeners that the broker of each registration uses. They only change with a restart.
  std::map<BrokerEpoch, ListenerNames> listeners_of_;
  // The findings of the current or latest survey: the brokers' addresses for each listener.
  std::map<std::string, std::set<std::string>> addresses_;
  std::unique_ptr<Survey> survey_;  // null unless a survey is in progress
  Scope scope_{ports_.loop};        // restarts at the end of each survey
  Scope::Timer timer_{scope_};      // ends the survey or the pause
  std::vector<Check> current_;      // arrived before the survey began
  std::vector<Check> next_;         // arrived later
  bool is_closed_ = false;
};

}  // namespace quokka
