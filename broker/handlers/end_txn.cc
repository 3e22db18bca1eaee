// EndTxn (key 26), versions 0-4: commits or aborts the transaction of a producer. Answered when the decision is committed, before the markers are written.
//
// 2: PRODUCER_FENCED, which was INVALID_PRODUCER_EPOCH. The request does not say which transaction it means: CoordinatorFence refuses a late one.
#include <memory>
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/client_traits.h"
#include "broker/request/late_reply.h"
#include "broker/txn/transaction_coordinator.h"
#include "broker/txn/transaction_errors.h"
#include "protocol/messages/end_txn.h"

namespace quokka {

namespace end_txn {
namespace {

void handle(CallPtr call, Decoded<EndTxnRequest> decoded, TransactionCoordinator& transactions) {
  const EndTxnRequest& request = decoded.request;
  EndTransaction end{std::string(request.transactional_id), {request.producer_id, request.producer_epoch}, request.committed, sender_of(*call)};
  transactions.end(std::move(end), [call = std::move(call)](TransactionAnswer told) mutable {
    EndTxnResponse response;
    response.error_code = retriable_if_late(fenced_error(told.error, call->version()));
    reply_and_close_if(told.error == kLateRequest, std::move(call), response);
  });
}

}  // namespace
}  // namespace end_txn

void handle_end_txn(Services& services, CallPtr call) { run_handler(&end_txn::handle, services, std::move(call), &deny<EndTxnResponse>); }

}  // namespace quokka
