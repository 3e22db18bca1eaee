// DeleteRecords (key 21), versions 0-2: raises the log start of partitions that this broker leads; offset -1 is the high watermark.
//
// Answered when every live replica has raised its log start too, or with REQUEST_TIMED_OUT. Topics without delete in their cleanup.policy are
// refused (POLICY_VIOLATION), internal topics too.
#include <map>
#include <memory>
#include <vector>

#include "broker/handlers/handler.h"
#include "broker/handlers/handlers.h"
#include "broker/log/log_directories.h"
#include "broker/replica/current_leaders.h"
#include "broker/replica/replica_table.h"
#include "broker/security/audited_changes.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/log.h"
#include "protocol/base/topic_name.h"
#include "protocol/messages/delete_records.h"

namespace quokka {

namespace delete_records {
namespace {

struct Parts {
  ReplicaTable& replicas;
  ViewHolder& view;
  const DeletionHold& hold;
  const Access access;
};

using TopicAnswer = DeleteRecordsResponse::DeleteRecordsTopicResult;
using PartitionAnswer = TopicAnswer::DeleteRecordsPartitionResult;

class Deletion : public std::enable_shared_from_this<Deletion> {
 public:
  Deletion(const Parts& parts, CallPtr call, Decoded<DeleteRecordsRequest> decoded)
      : parts_(parts), call_(std::move(call)), loop_(call_->loop()), decoded_(std::move(decoded)) {}

  void run() {
    const DeleteRecordsRequest& request = decoded_.request;
    deadline_ = loop_.now() + Duration::millis(request.timeout_ms);
    const ClusterViewPtr view = parts_.view.get();
    // Of a partition that is named twice the last offset counts; a topic without partitions is left out.
    std::map<std::pair<std::string_view, PartitionIndex>, Offset> wishes;
    for (const auto& topic : request.topics) {
      for (const auto& wish : topic.partitions) wishes[{topic.name, wish.partition_index}] = wish.offset;
    }
    for (const auto& [where, offset] : wishes) {
      PartitionAnswer& answer = answers_[where.first][where.second];
      answer.partition_index = where.second;
      answer.low_watermark = Offset(-1);
      answer.error_code = begin(where.first, where.second, offset, *view, answer);
    }
    pending_ = waiting_.size();
    for (Waiting& each : waiting_) look(each);
    if (pending_ == 0 || loop_.now() >= deadline_) return finish();
    timer_ = loop_.call_at(deadline_, [self = shared_from_this()] { self->finish(); });
  }

 private:
  // Parked at one partition. It only posts to the loop of the request.
  class Wakeup final : public FetchWaiter {
   public:
    Wakeup(std::weak_ptr<Deletion> deletion, Loop& loop, size_t index)
        : deletion_(std::move(deletion)), loop_(loop), index_(index) {}
    void wake() override {
      loop_.post([weak = deletion_, index = index_] {
        if (const auto deletion = weak.lock()) deletion->on_woken(index);
      });
    }

   private:
    const std::weak_ptr<Deletion> deletion_;  // its timer keeps it alive
    Loop& loop_;
    const size_t index_;  // in waiting_
  };

  struct Waiting {
    PartitionPtr partition;  // nullptr once its result is final
    Offset target;
    PartitionAnswer* answer;
    FetchWaiterPtr wakeup;
  };

  ErrorCode begin(std::string_view topic, PartitionIndex index, Offset before, const ClusterView& view, PartitionAnswer& answer) {
    if (!parts_.access.allows_topic(topic)) return ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    if (view.partition(topic, index) == nullptr) return unknown_partition_error(view);
    if (is_internal_topic(topic)) return ErrorCode::INVALID_TOPIC_EXCEPTION;
    const PartitionPtr partition = parts_.replicas.find(topic, index);
    if (!partition) return missing_partition_error(parts_.replicas, view, topic, index);
    if (parts_.hold.awaits_confirmation()) {
      // A DeleteRecords response cannot carry a message, so only the log has the reason.
      log_warn_every(Duration::seconds(10), "Rejected DeleteRecords for {}: {}", partition->name(), kDeletionsAreHeld);
      return ErrorCode::POLICY_VIOLATION;
    }
    const Offset old_start = partition->state().log_start;
    const Result<Offset> target = partition->delete_records(before);
    if (!target) return target.code();
    if (*target > old_start)
      audit_request(fmt::format("Records of {} deleted: log start offset from {} to {}", partition->name().str(), old_start.value, target->value),
                    requester_of(*call_));
    auto wakeup = std::make_shared<Wakeup>(weak_from_this(), loop_, waiting_.size());
    waiting_.push_back({partition, *target, &answer, std::move(wakeup)});
    return ErrorCode::NONE;
  }

  // Followers report their log start offset with every fetch. Parks until the target is reached.
  void look(Waiting& each) {
    const Result<Offset> low = each.partition->low_watermark(each.target, each.wakeup);
    if (low) each.answer->low_watermark = *low;
    each.answer->error_code = low.code();
    if (low && *low < each.target) return;
    each.partition = nullptr;
    --pending_;
  }

  void on_woken(size_t index) {
    if (!call_ || !waiting_[index].partition) return;
    look(waiting_[index]);
    if (pending_ > 0) return;
    loop_.cancel(timer_);
    answer();
  }

  // A partition that times out reports the low watermark that it has reached by now.
  void finish() {
    for (Waiting& each : waiting_) {
      each.wakeup = nullptr;
      if (each.partition) look(each);
      if (each.partition) each.answer->error_code = ErrorCode::REQUEST_TIMED_OUT;
    }
    answer();
  }

  void answer() {
    std::vector<TopicAnswer> topics;
    std::vector<std::vector<PartitionAnswer>> partitions;
    for (const auto& [topic, answers] : answers_) {
      auto& told = partitions.emplace_back();
      for (const auto& [index, answer] : answers) told.push_back(answer);
      topics.push_back({topic, told});
    }
    DeleteRecordsResponse response;
    response.topics = topics;
    reply(std::move(call_), response);
  }

  const Parts parts_;
  CallPtr call_;
  Loop& loop_;
  Decoded<DeleteRecordsRequest> decoded_;
  MonoTime deadline_;
  std::map<std::string_view, std::map<PartitionIndex, PartitionAnswer>> answers_;
  std::vector<Waiting> waiting_;
  size_t pending_ = 0;  // entries of waiting_ without a final result
  Loop::TimerId timer_ = 0;
};

void handle(CallPtr call, Decoded<DeleteRecordsRequest> decoded, ReplicaTable& replicas, ViewHolder& view, LogDirectories& directories,
            const Access& access) {
  const Parts parts{replicas, view, directories.deletion_hold(), access};
  std::make_shared<Deletion>(parts, std::move(call), std::move(decoded))->run();
}

}  // namespace
}  // namespace delete_records

void handle_delete_records(Services& services, CallPtr call) { run_handler(&delete_records::handle, services, std::move(call)); }

}  // namespace quokka
