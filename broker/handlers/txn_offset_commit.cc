// TxnOffsetCommit (key 28), versions 0-4: offsets of a group that count when the transaction of a producer is committed. Until then they are told to nobody,
// and whoever asks for stable offsets is told to wait.
//
// As for a produce, the first commit of a transaction in a partition of __consumer_offsets is verified with the transaction's coordinator (KIP-890): a
// partition that takes no part is TRANSACTION_ABORTABLE, before version 4 INVALID_TXN_STATE; a zombie INVALID_PRODUCER_EPOCH. Partitions that do not exist
// are UNKNOWN_TOPIC_OR_PARTITION. 3: generation and member are checked if given.
//
// Better than Kafka: an epoch above the open transaction's is INVALID_PRODUCER_EPOCH; Kafka takes it, and the transaction never completes.
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/group/group_coordinator.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/replica/replica_table.h"
#include "broker/request/client_traits.h"
#include "broker/request/late_reply.h"
#include "broker/request/partition_answers.h"
#include "broker/request/producer_connections.h"
#include "broker/txn/transaction_verifier.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/txn_offset_commit.h"

namespace quokka {

namespace txn_offset_commit {
namespace {

struct Parts {
  ReplicaTable& replicas;
  ViewHolder& view;
  GroupCoordinator& groups;
  TransactionVerifier& verifier;
};

using TopicAnswer = TxnOffsetCommitResponse::TxnOffsetCommitResponseTopic;
using PartitionAnswer = TopicAnswer::TxnOffsetCommitResponsePartition;
using Answers = PartitionAnswers<TopicAnswer, PartitionAnswer>;

struct Asked {
  CallPtr call;
  OffsetCommit commit;
  Answers answers;

  // KafkaJS does not retry after COORDINATOR_LOAD_IN_PROGRESS.
  ErrorCode for_client(ErrorCode error) const {
    return error == kLateRequest && commit.transaction->sender.may_be_kafkajs ? ErrorCode::UNKNOWN_TOPIC_OR_PARTITION : retriable_if_late(error);
  }
  void answer(const std::vector<ErrorCode>& errors) {
    for (size_t i = 0; i < commit.partitions.size(); ++i)
      answers.add(commit.partitions[i].partition.topic, {commit.partitions[i].partition.partition, for_client(errors[i])});
    TxnOffsetCommitResponse response;
    response.topics = answers.array();
    reply_and_close_if(std::ranges::count(errors, kLateRequest) > 0, std::move(call), response);
  }
  void refuse(ErrorCode error) { answer(std::vector<ErrorCode>(commit.partitions.size(), error)); }
};

void commit(const Parts& parts, const std::shared_ptr<Asked>& asked) {
  OffsetCommit offsets = asked->commit;
  parts.groups.commit(std::move(offsets), [asked](std::vector<ErrorCode> errors) { asked->answer(errors); });
}

void verify_and_commit(const Parts& parts, const std::shared_ptr<Asked>& asked, std::string transactional_id) {
  OffsetTransaction& transaction = *asked->commit.transaction;
  const std::optional<PartitionIndex> index = parts.groups.partition_of(asked->commit.group);
  if (!index) return asked->refuse(ErrorCode::NOT_COORDINATOR);
  const TopicPartition offsets{std::string(kGroupMetadataTopic), *index};
  if (!parts.verifier.enabled()) {
    transaction.guard = TransactionGuard::trusted().number;
    return commit(parts, asked);
  }
  const PartitionPtr partition = parts.replicas.find(offsets.topic, offsets.partition);
  if (!partition) return asked->refuse(ErrorCode::NOT_COORDINATOR);
  ProducerBatch batch;
  batch.producer_id = transaction.producer;
  batch.producer_epoch = transaction.epoch;
  batch.base_sequence = 0;
  batch.transactional = true;
  const auto guard = partition->begin_verification(batch);
  if (!guard) return asked->refuse(ErrorCode::NOT_COORDINATOR);
  if (!*guard) return commit(parts, asked);
  transaction.guard = (*guard)->number;
  parts.verifier.verify({transactional_id, {transaction.producer, transaction.epoch}, {offsets}}, [parts, asked](std::vector<ErrorCode> errors) {
    ErrorCode error = errors.front();
    if (error == ErrorCode::NONE) return commit(parts, asked);
    if (error == ErrorCode::TRANSACTION_ABORTABLE && asked->call->version() < 4) error = ErrorCode::INVALID_TXN_STATE;
    asked->refuse(error == ErrorCode::NOT_ENOUGH_REPLICAS ? ErrorCode::COORDINATOR_NOT_AVAILABLE : error);
  });
}

void respond_denied(CallPtr call, Decoded<TxnOffsetCommitRequest> decoded, ErrorCode error) {
  Answers answers;
  for (const auto& topic : decoded.request.topics)
    for (const auto& partition : topic.partitions) answers.add(topic.name, {partition.partition_index, error});
  Asked{std::move(call), {}, std::move(answers)}.answer({});
}

void handle(CallPtr call, Decoded<TxnOffsetCommitRequest> decoded, ReplicaTable& replicas, ViewHolder& views, GroupCoordinator& groups,
            TransactionVerifier& verifier, ProducerConnections& connections, const Access& access) {
  const Parts parts{replicas, views, groups, verifier};
  const TxnOffsetCommitRequest& request = decoded.request;
  auto asked = std::make_shared<Asked>();
  OffsetCommit& commit = asked->commit;
  commit.group = request.group_id;
  commit.member.member_id = request.member_id;
  if (request.group_instance_id) commit.member.instance_id = *request.group_instance_id;
  commit.generation = request.generation_id;
  commit.transaction = OffsetTransaction{request.producer_id, request.producer_epoch, 0, sender_of(*call)};
  if (commit.transaction->sender.may_be_kafkajs) connections.on_write({request.producer_id, request.producer_epoch}, *call);

  const int64_t now_ms = call->loop().wall_now().ms;
  const ClusterViewPtr view = parts.view.get();
  std::map<TopicPartition, size_t> places;  // of a partition that is named twice the last offset counts
  for (const auto& topic : request.topics) {
    const bool is_allowed = access.allows_topic(topic.name);
    if (is_allowed && view->topic(topic.name) == nullptr) asked->answers.add_topic(topic.name);
    for (const auto& wanted : topic.partitions) {
      if (!is_allowed) {
        asked->answers.add(topic.name, {wanted.partition_index, ErrorCode::TOPIC_AUTHORIZATION_FAILED});
        continue;
      }
      if (view->partition(topic.name, wanted.partition_index) == nullptr) {
        asked->answers.add(topic.name, {wanted.partition_index, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION});
        continue;
      }
      const TopicPartition partition{std::string(topic.name), wanted.partition_index};
      const auto [at, is_new] = places.emplace(partition, commit.partitions.size());
      if (is_new) commit.partitions.push_back({partition, {}});
      OffsetRecord& record = commit.partitions[at->second].record;
      record = {};
      record.offset = wanted.committed_offset.value;
      record.leader_epoch = wanted.committed_leader_epoch.value;
      record.metadata = wanted.committed_metadata.value_or("");
      record.commit_timestamp_ms = now_ms;
      record.topic_id = view->topic(topic.name)->id;
    }
  }
  const std::string transactional_id(request.transactional_id);
  asked->call = std::move(call);
  if (commit.partitions.empty()) return asked->answer({});
  if (commit.group.empty()) return asked->refuse(ErrorCode::INVALID_GROUP_ID);
  verify_and_commit(parts, asked, transactional_id);
}

}  // namespace
}  // namespace txn_offset_commit

void handle_txn_offset_commit(Services& services, CallPtr call) { run_handler(&txn_offset_commit::handle, services, std::move(call), &txn_offset_commit::respond_denied); }

}  // namespace quokka
