// Asks Kafka brokers for their release and their inter.broker.protocol.version.
#pragma once

#include <optional>
#include <vector>

#include "broker/peers/broker_client.h"
#include "broker/peers/version_choice.h"
#include "coord/registration/version_evidence.h"

namespace quokka {

// Sends ApiVersions and DescribeConfigs to brokers in parallel, on the inter-broker listener.
// ProtocolVersionSubsystem owns it and calls it on `loop`, which stops before this is destroyed.
class VersionProbe {
 public:
  using Done = Function<void(std::vector<KafkaPeer>)>;

  VersionProbe(Loop& loop, Streams& streams, LinkSettings link)
      : loop_(loop), streams_(streams), link_(std::move(link)) {}

  // `done` gets one entry per broker. The next call must wait for it.
  void ask(const KafkaBrokers& brokers, Done done);

 private:
  void ask_release(KafkaPeer& peer, Gathering& gathering);
  void describe(KafkaPeer& peer, Gathering& gathering);

  Loop& loop_;
  Streams& streams_;
  const LinkSettings link_;
  std::vector<KafkaPeer> peers_;
  ViewHolder view_;  // of the registrations, because no controller has sent metadata yet
  std::optional<BrokerClient> client_;  // only during a probe
};

}  // namespace quokka
