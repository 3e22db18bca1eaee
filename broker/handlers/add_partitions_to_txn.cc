// AddPartitionsToTxn (key 24), versions 0-5: partitions take part in a transaction, each before its first record. From 4 on brokers ask, for several
// transactions at once, and may ask to verify only (KIP-890).
//
// If a partition does not exist nothing is added: it is answered UNKNOWN_TOPIC_OR_PARTITION, the others OPERATION_NOT_ATTEMPTED. 2: PRODUCER_FENCED,
// which was INVALID_PRODUCER_EPOCH. 5: TRANSACTION_ABORTABLE is known to clients; brokers are told so in 4 already, as Kafka does.
//
// Better than Kafka: 4 and above come from brokers, so they are refused on other listeners than theirs; a request without transactions is answered.
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/client_traits.h"
#include "broker/request/gathering.h"
#include "broker/request/late_reply.h"
#include "broker/request/places.h"
#include "broker/txn/transaction_coordinator.h"
#include "broker/txn/transaction_errors.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/add_partitions_to_txn.h"

namespace quokka {

namespace add_partitions_to_txn {
namespace {

struct Parts {
  ViewHolder& view;
  TransactionCoordinator& transactions;
  Sender sender;
};

using TopicAnswer = AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult;
using PartitionAnswer = AddPartitionsToTxnResponse::AddPartitionsToTxnPartitionResult;
using Topics = Array<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>;

// The transactions of one request until all are answered.
struct Asked {
  struct Transaction {
    // Borrowed from the call.
    std::string_view id;
    std::vector<std::string_view> topics;  // as named, also without partitions
    std::vector<std::pair<std::string_view, PartitionIndex>> partitions;
    std::vector<ErrorCode> errors;
  };
  CallPtr call;
  std::vector<Transaction> transactions;
};
using AskedPtr = std::shared_ptr<Asked>;

void answer(Asked& asked) {
  AddPartitionsToTxnResponse response;
  std::vector<std::map<std::string_view, std::vector<PartitionAnswer>>> partitions;
  std::vector<std::vector<TopicAnswer>> topics;
  std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnResult> results;
  const int16_t version = asked.call->version();
  for (const Asked::Transaction& each : asked.transactions) {
    auto& by_topic = partitions.emplace_back();
    auto& listed = topics.emplace_back();
    for (const std::string_view topic : each.topics) by_topic[topic];
    for (size_t i = 0; i < each.partitions.size(); ++i)
      by_topic[each.partitions[i].first].push_back({each.partitions[i].second, retriable_if_late(fenced_error(each.errors[i], version))});
    for (const auto& [name, errors] : by_topic) listed.push_back({name, errors});
    results.push_back({each.id, listed});
  }
  if (version >= 4) response.results_by_transaction = results;
  else response.results_by_topic_v3_and_below = topics.front();
  reply_and_close_if(std::ranges::count(asked.transactions.front().errors, kLateRequest) > 0, std::move(asked.call), response);
}

using Told = Function<void(std::vector<ErrorCode>)>;  // of each partition

// What is wrong with the partitions themselves; empty if nothing is. Brokers may name any topic: the client was checked by them.
// Clients may not add internal topics, in which their transaction markers would end up among the records of the coordinators.
std::vector<ErrorCode> check_partitions(const ClusterView& view, const std::vector<std::pair<std::string_view, PartitionIndex>>& partitions,
                                        const Access* client) {
  std::vector<ErrorCode> errors;
  bool is_wrong = false;
  for (const auto& [topic, index] : partitions) {
    const bool is_allowed = client == nullptr || (!is_internal_topic(topic) && client->allows_topic(topic));
    const bool is_known = view.partition(topic, index) != nullptr;
    is_wrong = is_wrong || !is_known || !is_allowed;
    errors.push_back(!is_allowed ? ErrorCode::TOPIC_AUTHORIZATION_FAILED
                     : is_known  ? ErrorCode::OPERATION_NOT_ATTEMPTED
                                 : ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  }
  if (!is_wrong) errors.clear();
  return errors;
}

void ask(const Parts& parts, const Asked::Transaction& transaction, TransactionalProducer producer, bool verify_only, const Access* client, Told told) {
  if (client != nullptr && !client->allows_transactional_id(transaction.id))
    return told(std::vector<ErrorCode>(transaction.partitions.size(), ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
  std::vector<ErrorCode> wrong = check_partitions(*parts.view.get(), transaction.partitions, client);
  if (!wrong.empty()) return told(std::move(wrong));
  // Names are copied of partitions that there are only, each once: four bytes in a request name one.
  Places<std::string_view, PartitionIndex> places;
  std::vector<TopicPartition> named;
  std::vector<size_t> place_of;
  for (const auto& [topic, partition] : transaction.partitions) {
    const auto place = places.of(topic, partition);
    if (place.is_new) named.push_back({std::string(topic), partition});
    place_of.push_back(place.index);
  }
  const std::string id(transaction.id);
  if (verify_only) {
    return parts.transactions.verify({id, producer, named},
                                     [told = std::move(told), place_of = std::move(place_of)](std::vector<ErrorCode> errors) mutable {
                                       std::vector<ErrorCode> all;
                                       for (const size_t place : place_of) all.push_back(errors[place]);
                                       told(std::move(all));
                                     });
  }
  const std::set<TopicPartition> partitions(named.begin(), named.end());
  parts.transactions.add_partitions(id, producer, partitions, parts.sender,
                                    [told = std::move(told), count = transaction.partitions.size()](TransactionAnswer answer) mutable {
                                      told(std::vector<ErrorCode>(count, answer.error));
                                    });
}

Asked::Transaction transaction_of(std::string_view id, const Topics& topics) {
  Asked::Transaction transaction;
  transaction.id = id;
  for (const auto& topic : topics) {
    transaction.topics.emplace_back(topic.name);
    for (const PartitionIndex partition : topic.partitions) transaction.partitions.emplace_back(topic.name, partition);
  }
  return transaction;
}

void handle(CallPtr call, Decoded<AddPartitionsToTxnRequest> decoded, ViewHolder& view, TransactionCoordinator& transactions,
            const Access& access) {
  const Parts parts{view, transactions, call->version() < 4 ? sender_of(*call) : Sender()};
  const AddPartitionsToTxnRequest& request = decoded.request;
  const bool may_be_broker = call->version() < 4 || (call->peer().may_be_broker && access.allows_cluster());
  if (!may_be_broker || (call->version() >= 4 && request.transactions.empty())) {
    AddPartitionsToTxnResponse refusal;
    if (!may_be_broker) refusal.error_code = ErrorCode::CLUSTER_AUTHORIZATION_FAILED;
    return reply(std::move(call), refusal);
  }
  const AskedPtr asked = std::make_shared<Asked>();
  const bool one = call->version() < 4;
  if (one) asked->transactions.push_back(transaction_of(request.v3_and_below_transactional_id, request.v3_and_below_topics));
  for (const auto& each : request.transactions) asked->transactions.push_back(transaction_of(each.transactional_id, each.topics));
  Loop& loop = call->loop();
  asked->call = std::move(call);
  const auto gathering = Gathering::begin(loop, [asked] { answer(*asked); });
  const auto told = [&](Asked::Transaction& transaction) {
    return gathering->expect<std::vector<ErrorCode>>(
        [asked, &transaction](std::vector<ErrorCode> errors) { transaction.errors = std::move(errors); });
  };
  size_t index = 0;
  if (one) {
    Asked::Transaction& only = asked->transactions[0];
    ask(parts, only, {request.v3_and_below_producer_id, ProducerEpoch(request.v3_and_below_producer_epoch)}, false, &access, told(only));
  }
  for (const auto& each : request.transactions) {
    Asked::Transaction& transaction = asked->transactions[index++];
    ask(parts, transaction, {each.producer_id, each.producer_epoch}, each.verify_only, nullptr, told(transaction));
  }
  gathering->all_are_asked();
}

}  // namespace
}  // namespace add_partitions_to_txn

void handle_add_partitions_to_txn(Services& services, CallPtr call) { run_handler(&add_partitions_to_txn::handle, services, std::move(call)); }

}  // namespace quokka
