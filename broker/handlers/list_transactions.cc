// ListTransactions (key 66), versions 0-2: the transactional ids of this coordinator, all or those in some states, of some producers, or (1) whose
// last transaction began longer ago than some time, or never, as Kafka has it. States that do not exist are named in the answer.
// Version 2 may have an RE2 pattern, which must match the whole id (KIP-1152). A malformed one is
// INVALID_REGULAR_EXPRESSION.
#include <algorithm>
#include <utility>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/txn/transaction_coordinator.h"
#include "protocol/base/loop.h"
#include "protocol/base/re2_pattern.h"
#include "protocol/messages/list_transactions.h"

namespace quokka {

namespace list_transactions {
namespace {

struct Filter {
  std::vector<std::string> unknown_states;
  std::set<TransactionStatus> states;
  std::set<ProducerId> producers;
  bool any_state = true;
  int64_t longer_than_ms = -1;
  int64_t now_ms = 0;
  std::string id_pattern;  // Empty matches all ids. takes() does not apply it.

  bool takes(const TransactionOverview& each) const {
    if (!any_state && states.count(each.status) == 0) return false;
    if (!producers.empty() && producers.count(each.producer_id) == 0) return false;
    return longer_than_ms < 0 || now_ms - each.start_ms > longer_than_ms;
  }
};

void respond(CallPtr call, ErrorCode error, const Filter& filter,
             const std::vector<TransactionOverview>& listed) {
  ListTransactionsResponse response;
  response.error_code = error;
  const std::vector<std::string_view> unknown(filter.unknown_states.begin(),
                                              filter.unknown_states.end());
  response.unknown_state_filters = unknown;
  std::vector<ListTransactionsResponse::TransactionState> states;
  states.reserve(listed.size());
  for (const TransactionOverview& each : listed)
    states.push_back({each.id, each.producer_id, name(each.status)});
  response.transaction_states = states;
  reply(std::move(call), response);
}

void respond_matching(CallPtr call, const Filter& filter, std::vector<TransactionOverview> listed) {
  const Result<Re2Pattern> pattern = Re2Pattern::compile(filter.id_pattern);
  if (!pattern) return refuse<ListTransactionsResponse>(std::move(call), pattern.code());
  std::erase_if(listed, [&](const TransactionOverview& each) { return !pattern->matches(each.id); });
  respond(std::move(call), ErrorCode::NONE, filter, listed);
}

void handle(CallPtr call, Decoded<ListTransactionsRequest> decoded, TransactionCoordinator& transactions,
            Pool& pool, const Access& access) {
  const ListTransactionsRequest& request = decoded.request;
  Filter filter;
  filter.any_state = request.state_filters.empty();
  filter.longer_than_ms = request.duration_filter;
  filter.now_ms = call->loop().wall_now().ms;
  for (const std::string_view text : request.state_filters) {
    if (const auto status = transaction_status_of(text)) filter.states.insert(*status);
    else if (text != "Dead" && text != "PrepareEpochFence") filter.unknown_states.emplace_back(text);  // Kafka knows these two, and no id is in them
  }
  filter.producers.insert(request.producer_id_filters.begin(), request.producer_id_filters.end());
  filter.id_pattern = request.transactional_id_pattern.value_or("");
  transactions.list([call = std::move(call), filter = std::move(filter), access, &pool](
                        ErrorCode error, std::vector<TransactionOverview> all) mutable {
    if (error != ErrorCode::NONE) all.clear();
    std::erase_if(all, [&](const TransactionOverview& each) {
      return !filter.takes(each) || !access.shows(ResourceType::transactional_id, each.id);
    });
    if (error != ErrorCode::NONE || filter.id_pattern.empty())
      return respond(std::move(call), error, filter, all);
    // A large pattern and many ids could hold up an event loop.
    pool.run([call = std::move(call), filter = std::move(filter), all = std::move(all)]() mutable {
      respond_matching(std::move(call), filter, std::move(all));
    });
  });
}

}  // namespace
}  // namespace list_transactions

void handle_list_transactions(Services& services, CallPtr call) { run_handler(&list_transactions::handle, services, std::move(call)); }

}  // namespace quokka
