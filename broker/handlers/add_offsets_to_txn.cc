// AddOffsetsToTxn (key 25), versions 0-4: the partition of __consumer_offsets that holds a group takes part in a transaction. 2: PRODUCER_FENCED, which was
// INVALID_PRODUCER_EPOCH.
//
// Which partition that is shows when the topic is there: it comes into being when somebody asks first, and meanwhile the answer is
// COORDINATOR_LOAD_IN_PROGRESS, at which clients ask again. Kafka reckons with offsets.topic.num.partitions, and is wrong if the topic gets another number.
#include <optional>
#include <string>
#include <utility>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/client_traits.h"
#include "broker/request/late_reply.h"
#include "broker/security/audited_changes.h"
#include "broker/topics/topic_creation.h"
#include "broker/txn/transaction_coordinator.h"
#include "broker/txn/transaction_errors.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/add_offsets_to_txn.h"

namespace quokka {

namespace add_offsets_to_txn {
namespace {

struct Parts {
  ViewHolder& view;
  GroupCoordinator& groups;
  TransactionCoordinator& transactions;
  TopicCreator& topic_creator;
};

void answer(CallPtr call, ErrorCode error) {
  AddOffsetsToTxnResponse response;
  response.error_code = retriable_if_late(fenced_error(error, call->version()));
  reply_and_close_if(error == kLateRequest, std::move(call), response);
}

// Who coordinates the transaction has the topic made if it is missing.
void answer_without_topic(const Parts& parts, CallPtr call, const std::string& transactional_id) {
  const Requester requester = requester_of(*call);
  parts.transactions.describe(transactional_id, [parts, requester, call = std::move(call)](Result<TransactionRecord> known) mutable {
    if (!known)
      return answer(std::move(call), known.code() == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND ? ErrorCode::INVALID_PRODUCER_ID_MAPPING : known.code());
    const ClusterViewPtr view = parts.view.get();
    if (view->topic(kGroupMetadataTopic) == nullptr && !view->brokers().empty()) parts.topic_creator.create_for_coordinator(kGroupMetadataTopic, requester);
    answer(std::move(call), ErrorCode::COORDINATOR_LOAD_IN_PROGRESS);
  });
}

void handle(CallPtr call, Decoded<AddOffsetsToTxnRequest> decoded, ViewHolder& view, GroupCoordinator& groups, TransactionCoordinator& transactions,
            TopicCreator& topic_creator) {
  const Parts parts{view, groups, transactions, topic_creator};
  const AddOffsetsToTxnRequest& request = decoded.request;
  const std::optional<PartitionIndex> partition = parts.groups.partition_of(request.group_id);
  if (!partition) return answer_without_topic(parts, std::move(call), std::string(request.transactional_id));
  const TopicPartition offsets{std::string(kGroupMetadataTopic), *partition};
  const Sender sender = sender_of(*call);
  parts.transactions.add_partitions(std::string(request.transactional_id), {request.producer_id, request.producer_epoch}, {offsets}, sender,
                                    [call = std::move(call)](TransactionAnswer told) mutable { answer(std::move(call), told.error); });
}

}  // namespace
}  // namespace add_offsets_to_txn

void handle_add_offsets_to_txn(Services& services, CallPtr call) { run_handler(&add_offsets_to_txn::handle, services, std::move(call), &deny<AddOffsetsToTxnResponse>); }

}  // namespace quokka
