// Finds the transactional ids of the open transactions in partitions. A partition knows only the
// producer id. The coordinator, which may be any broker, knows the transactional id, the state and
// the timeout. They are requested over the Kafka protocol, as kafka-transactions.sh does.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/peers/broker_client.h"
#include "broker/request/gathering.h"
#include "coord/causes/log_causes.h"
#include "protocol/base/function.h"

namespace quokka {

// Each object looks up the given transactions once and keeps itself alive until it has called
// `done`. It is used only on the thread of its loop.
class TransactionNames : public std::enable_shared_from_this<TransactionNames> {
 public:
  using Done = Function<void(std::vector<OpenTransaction>)>;
  // `client` must outlive the lookup. `done` gets the transactions in the given order,
  // completed with the coordinators' details.
  static void look(BrokerClient& client, const std::vector<BrokerId>& brokers,
                   std::vector<OpenTransaction> open, Done done);

  TransactionNames(BrokerClient& client, std::vector<OpenTransaction> open, Done done)
      : client_(client), open_(std::move(open)), done_(std::move(done)) {}

 private:
  void list(BrokerId broker, const std::vector<ProducerId>& producers,
            const std::shared_ptr<Gathering>& gathering);
  void describe(BrokerId coordinator, const std::vector<std::string>& ids, Gathering& gathering);

  BrokerClient& client_;
  std::vector<OpenTransaction> open_;
  Done done_;
  bool all_have_answered_ = true;
};

}  // namespace quokka
