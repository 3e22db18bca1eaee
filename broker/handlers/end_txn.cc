// EndTxn (key 26), versions 0-4: commits or aborts the transaction of a producer. Answered when the decision is committed, before the markers are written.
// An abort by KafkaJS or librdkafka 2 also waits for the markers (TransactionShard::end).
//
// 2: PRODUCER_FENCED, which was INVALID_PRODUCER_EPOCH. The request does not say which transaction it means: CoordinatorFence refuses a late one.
#include <memory>
#include <utility>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/client_traits.h"
#include "broker/request/late_reply.h"
#include "broker/request/producer_connections.h"
#include "broker/txn/transaction_coordinator.h"
#include "broker/txn/transaction_errors.h"
#include "protocol/messages/end_txn.h"

namespace quokka {

namespace end_txn {
namespace {

void respond(CallPtr call, ErrorCode error) {
  EndTxnResponse response;
  response.error_code = retriable_if_late(fenced_error(error, call->version()));
  reply_and_close_if(error == kLateRequest, std::move(call), response);
}

void handle(CallPtr call, Decoded<EndTxnRequest> decoded, TransactionCoordinator& transactions, ProducerConnections& connections) {
  const EndTxnRequest& request = decoded.request;
  EndTransaction end{std::string(request.transactional_id), {request.producer_id, request.producer_epoch}, request.committed, sender_of(*call)};
  if (!request.committed) connections.on_abort_request({request.producer_id, request.producer_epoch}, *call);
  const bool is_kafkajs_abort = !request.committed && end.sender.may_be_kafkajs;
  transactions.end(std::move(end), [call = std::move(call), is_kafkajs_abort](TransactionAnswer told) mutable {
    if (!is_kafkajs_abort || told.error != ErrorCode::NONE) return respond(std::move(call), told.error);
    Loop& loop = call->loop();
    loop.post([call = std::move(call)]() mutable {
      call->peer().aborted_at = call->loop().now();
      respond(std::move(call), ErrorCode::NONE);
    });
  });
}

}  // namespace
}  // namespace end_txn

void handle_end_txn(Services& services, CallPtr call) { run_handler(&end_txn::handle, services, std::move(call), &deny<EndTxnResponse>); }

}  // namespace quokka
