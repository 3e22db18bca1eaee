// DescribeTransactions (key 65), version 0: the transactions of this coordinator by their transactional ids, each once.
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/gathering.h"
#include "broker/request/places.h"
#include "broker/txn/transaction_coordinator.h"
#include "protocol/messages/describe_transactions.h"

namespace quokka {

namespace describe_transactions {
namespace {

using State = DescribeTransactionsResponse::TransactionState;

struct Asked {
  CallPtr call;
  std::vector<std::string> ids;
  std::vector<Result<TransactionRecord>> told;
  Access access;
};

void answer(Asked& asked) {
  std::deque<std::map<std::string_view, std::vector<PartitionIndex>>> partitions;
  std::deque<std::vector<State::TopicData>> topics;
  std::vector<State> states;
  for (size_t i = 0; i < asked.ids.size(); ++i) {
    State& state = states.emplace_back();
    state.transactional_id = asked.ids[i];
    if (!asked.told[i]) {
      state.error_code = asked.told[i].code();
      continue;
    }
    const TransactionRecord& record = *asked.told[i];
    state.transaction_state = name(record.status);
    state.transaction_timeout_ms = record.timeout_ms;
    state.transaction_start_time_ms = record.start_ms;
    state.producer_id = record.producer.id;
    state.producer_epoch = record.producer.epoch;
    auto& by_topic = partitions.emplace_back();
    for (const TopicPartition& each : record.partitions)
      if (asked.access.shows(ResourceType::topic, each.topic)) by_topic[each.topic].push_back(each.partition);
    auto& listed = topics.emplace_back();
    for (const auto& [topic, indexes] : by_topic) listed.push_back({topic, indexes});
    state.topics = listed;
  }
  DescribeTransactionsResponse response;
  response.transaction_states = states;
  reply(std::move(asked.call), response);
}

void handle(CallPtr call, Decoded<DescribeTransactionsRequest> decoded, TransactionCoordinator& transactions, const Access& access) {
  auto asked = std::make_shared<Asked>(Asked{nullptr, {}, {}, access});
  Places<std::string_view> places;
  for (const std::string_view id : decoded.request.transactional_ids)
    if (places.of(id).is_new) asked->ids.emplace_back(id);
  Loop& loop = call->loop();
  asked->call = std::move(call);
  asked->told.assign(asked->ids.size(), Error{ErrorCode::UNKNOWN_SERVER_ERROR, ""});
  const auto gathering = Gathering::begin(loop, [asked] { answer(*asked); });
  for (size_t i = 0; i < asked->ids.size(); ++i) {
    if (!asked->access.allows_transactional_id(asked->ids[i])) {
      asked->told[i] = Error{ErrorCode::TRANSACTIONAL_ID_AUTHORIZATION_FAILED, ""};
      continue;
    }
    transactions.describe(asked->ids[i], gathering->expect<Result<TransactionRecord>>(
                                             [asked, i](Result<TransactionRecord> told) { asked->told[i] = std::move(told); }));
  }
  gathering->all_are_asked();
}

}  // namespace
}  // namespace describe_transactions

void handle_describe_transactions(Services& services, CallPtr call) { run_handler(&describe_transactions::handle, services, std::move(call)); }

}  // namespace quokka
