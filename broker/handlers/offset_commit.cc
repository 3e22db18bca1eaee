// OffsetCommit (key 8), versions 0-10: how far a group has come. Answered when it is committed to the group's log.
//
// Partitions that do not exist are UNKNOWN_TOPIC_OR_PARTITION, whatever the group. Of a partition that is named twice the last offset counts.
// Version 0 goes to ZooKeeper, one offset after another, as it did when consumers kept offsets there; what is named twice is answered twice.
// 1: generation and member, and a commit timestamp until 2. 2 to 4: a retention time, which is the offset's own expiry. 6: leader epoch.
// 7: static members. 9: member epochs of the consumer protocol, whose members must use it; another epoch than the member's is STALE_MEMBER_EPOCH,
// unless the member has owned all the partitions since that epoch.
// Version 10 has topic ids instead of names, and an unknown one is UNKNOWN_TOPIC_ID.
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/config/configuration.h"
#include "broker/group/group_coordinator.h"
#include "broker/group/topics_by_id.h"
#include "broker/group/zookeeper_offsets.h"
#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/request/partition_answers.h"
#include "coord/session/zookeeper_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/messages/offset_commit.h"

namespace quokka {

namespace offset_commit {
namespace {

struct Parts {
  const ConfigSnapshotPtr settings;
  ViewHolder& view;
  GroupCoordinator& groups;
  Loop& coordination;
  ZookeeperSession& session;
};

using TopicAnswer = OffsetCommitResponse::OffsetCommitResponseTopic;
using PartitionAnswer = TopicAnswer::OffsetCommitResponsePartition;
using Answers = PartitionAnswers<TopicAnswer, PartitionAnswer>;
using Wanted = OffsetCommitRequest::OffsetCommitRequestTopic::OffsetCommitRequestPartition;

constexpr int16_t kFirstWithTopicIds = 10;

void resolve_ids(OffsetCommitRequest& request, int16_t version, TopicsById& ids) {
  if (version < kFirstWithTopicIds) return;
  for (auto& topic : request.topics) topic.name = ids.name_of(topic.topic_id);
}

void answer(CallPtr call, Answers answers, const TopicsById& ids = TopicsById()) {
  OffsetCommitResponse response;
  response.topics = answers.array();
  if (call->version() >= kFirstWithTopicIds)
    for (TopicAnswer& topic : response.topics) topic.topic_id = ids.id_of(topic.name);
  reply(std::move(call), response);
}

OffsetRecord record_of(const Wanted& wanted, int64_t retention_ms, int64_t now_ms) {
  OffsetRecord record;
  record.offset = wanted.committed_offset.value;
  record.leader_epoch = wanted.committed_leader_epoch.value;
  record.metadata = wanted.committed_metadata.value_or("");
  record.commit_timestamp_ms = wanted.commit_timestamp == -1 ? now_ms : wanted.commit_timestamp;
  if (retention_ms != -1) record.expire_timestamp_ms = now_ms + retention_ms;
  return record;
}

// Version 0, on the loop of coordination: one partition after another.
class ZookeeperCommit {
 public:
  ZookeeperCommit(const Parts& parts, CallPtr call, OffsetCommit commit, Answers answers)
      : parts_(parts), call_(std::move(call)), commit_(std::move(commit)), answers_(std::move(answers)) {}

  static void run(const std::shared_ptr<ZookeeperCommit>& self, size_t next) {
    if (next == self->commit_.partitions.size()) return answer(std::move(self->call_), std::move(self->answers_));
    const OffsetCommit::Partition& each = self->commit_.partitions[next];
    const auto settle = [self, next](ErrorCode error) {
      const TopicPartition& partition = self->commit_.partitions[next].partition;
      self->answers_.add(partition.topic, {partition.partition, error});
      // Not from here: errors that come at once would nest them all.
      self->parts_.coordination.post([self, next] { run(self, next + 1); });
    };
    if (each.record.metadata.size() > static_cast<size_t>(self->parts_.settings->config.offset_metadata_max_bytes))
      return settle(ErrorCode::OFFSET_METADATA_TOO_LARGE);
    commit_to_zookeeper(self->parts_.session, self->commit_.group, each.partition, each.record.offset, settle);
  }

 private:
  const Parts parts_;
  CallPtr call_;
  const OffsetCommit commit_;
  Answers answers_;
};

void respond_denied(CallPtr call, Decoded<OffsetCommitRequest> decoded, ErrorCode error) {
  TopicsById ids;
  resolve_ids(decoded.request, call->version(), ids);
  Answers answers;
  for (const auto& topic : decoded.request.topics)
    for (const auto& partition : topic.partitions) answers.add(topic.name, {partition.partition_index, error});
  answer(std::move(call), std::move(answers), ids);
}

void handle(CallPtr call, Decoded<OffsetCommitRequest> decoded, const Configuration& configuration, ViewHolder& views, GroupCoordinator& groups,
            Loop& coordination, ZookeeperSession& session, const Access& access) {
  const Parts parts{configuration.get(), views, groups, coordination, session};
  const OffsetCommitRequest& request = decoded.request;
  OffsetCommit commit;
  commit.group = request.group_id;
  commit.member.member_id = request.member_id;
  if (request.group_instance_id) commit.member.instance_id = *request.group_instance_id;
  commit.generation = request.generation_id_or_member_epoch;
  commit.knows_member_epochs = call->version() >= 9;

  const int64_t now_ms = call->loop().wall_now().ms;
  const ClusterViewPtr view = parts.view.get();
  TopicsById ids(view);
  resolve_ids(decoded.request, call->version(), ids);
  Answers answers;
  std::map<TopicPartition, size_t> places;
  for (const auto& topic : request.topics) {
    const ErrorCode denied = ids.is_placeholder(topic.name)    ? ErrorCode::UNKNOWN_TOPIC_ID
                             : access.allows_topic(topic.name) ? ErrorCode::NONE
                                                               : ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    if (denied != ErrorCode::TOPIC_AUTHORIZATION_FAILED && view->topic(topic.name) == nullptr)
      answers.add_topic(topic.name);
    for (const Wanted& wanted : topic.partitions) {
      if (denied != ErrorCode::NONE) {
        answers.add(topic.name, {wanted.partition_index, denied});
        continue;
      }
      if (view->partition(topic.name, wanted.partition_index) == nullptr) {
        answers.add(topic.name, {wanted.partition_index, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION});
        continue;
      }
      const TopicPartition partition{std::string(topic.name), wanted.partition_index};
      const auto [at, is_new] = places.emplace(partition, commit.partitions.size());
      if (!is_new && call->version() == 0) at->second = commit.partitions.size();
      if (at->second == commit.partitions.size()) commit.partitions.push_back({partition, {}});
      commit.partitions[at->second].record = record_of(wanted, request.retention_time_ms, now_ms);
      commit.partitions[at->second].record.topic_id = view->topic(topic.name)->id;
    }
  }
  if (commit.partitions.empty()) return answer(std::move(call), std::move(answers), ids);
  if (call->version() == 0) {
    auto to_zookeeper = std::make_shared<ZookeeperCommit>(parts, std::move(call), std::move(commit), std::move(answers));
    return parts.coordination.post([to_zookeeper] { ZookeeperCommit::run(to_zookeeper, 0); });
  }
  std::vector<TopicPartition> asked;
  for (const auto& each : commit.partitions) asked.push_back(each.partition);
  parts.groups.commit(std::move(commit),
                      [call = std::move(call), asked = std::move(asked), answers = std::move(answers),
                       ids = std::move(ids)](std::vector<ErrorCode> errors) mutable {
                        for (size_t i = 0; i < asked.size(); ++i) answers.add(asked[i].topic, {asked[i].partition, errors[i]});
                        answer(std::move(call), std::move(answers), ids);
                      });
}

}  // namespace
}  // namespace offset_commit

void handle_offset_commit(Services& services, CallPtr call) { run_handler(&offset_commit::handle, services, std::move(call), &offset_commit::respond_denied); }

}  // namespace quokka
