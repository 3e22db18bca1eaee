// The share session of one consumer with one broker, in the queue workloads.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "integration-tests/simulation/queue/queue_checker.h"
#include "protocol/base/scope.h"
#include "protocol/base/uuid.h"
#include "protocol/client/client_connection.h"
#include "protocol/client/typed_call.h"

namespace quokka {

struct ShareAcknowledgeResponse;
struct ShareFetchResponse;

// Everything that the parts of one consumer have in common. It must outlive them.
struct QueueClient {
  Loop& loop;
  Streams& streams;
  Random& random;
  QueueChecker& checker;
  std::string group;
  std::vector<std::string> topics;
  std::map<int, ClientSettings> brokers;
  Duration pause_max;  // between two requests of a session
  // The checker can see every response of the brokers, also those that get lost.
  bool are_responses_observed = false;
  // The consumer accepts every record at once, and no longer dies.
  bool is_draining = false;
  std::string last_error = {};

  // Both bounds are inclusive.
  int64_t between(int64_t least, int64_t most) const {
    return least + static_cast<int64_t>(random.next() % static_cast<uint64_t>(most - least + 1));
  }
  Duration up_to(Duration most) const { return {between(0, most.us)}; }
};

// Fetches records, and accepts, releases, rejects, renews or forgets each at random. Some records
// are always released, so that they reach the delivery limit. It sends one request at a time, and
// reports to the checker. A QueueMember owns it, and it runs on the client's loop.
class QueueSession {
 public:
  struct Assigned {
    Uuid topic_id;
    LeaderEpoch leader_epoch;

    bool operator==(const Assigned&) const = default;
  };
  using Partitions = std::map<TopicPartition, Assigned>;

  QueueSession(QueueClient& client, std::string member, int broker);
  // Closes the connection without a request.
  ~QueueSession();
  QueueSession(const QueueSession&) = delete;
  QueueSession& operator=(const QueueSession&) = delete;

  void assign(Partitions partitions) { assigned_ = std::move(partitions); }
  // Completes the request in flight and sends no other, except one that closes the session.
  void stop(bool closes);
  bool has_stopped() const { return has_stopped_; }

 private:
  struct Held {
    std::optional<QueueChecker::DeliveryId> delivery;  // a gap has none
    QueueAck ack = QueueAck::accept;
    MonoTime due;
  };
  using Acks = std::map<TopicPartition, std::map<Offset, Held>>;

  void step();
  void step_after(Duration pause);
  void probe();
  void fetch();
  void on_fetched(const Result<Answer<ShareFetchResponse>>& response);
  void acknowledge(int32_t epoch);
  void on_acknowledged(const Result<Answer<ShareAcknowledgeResponse>>& response);
  // Moves the acknowledgements that are due to `sent_`. Returns whether one is a renewal.
  bool send_due_acks();
  bool has_due_acks(bool renewals_only) const;
  void on_ack_result(const TopicPartition& partition, ErrorCode error);
  // Returns whether the session goes on after a response with this top-level error.
  bool survives(ErrorCode error, bool is_answered);
  void hold(const TopicPartition& partition, Offset offset, int16_t count, bool is_gap);
  Held decide(Offset offset, QueueChecker::DeliveryId delivery) const;
  TopicPartition name_of(Uuid topic_id, PartitionIndex index) const;
  void note_error(const char* request, ErrorCode error);

  QueueClient& client_;
  const std::string member_;
  const int broker_;
  ClientConnection connection_;
  Loop::TimerId timer_ = 0;
  bool is_stopping_ = false, closes_ = false, has_stopped_ = false;

  Partitions assigned_;
  std::map<std::string, Uuid> topic_ids_;
  // The partitions of the latest probe, and those of them whose leader epoch the broker confirmed.
  Partitions probed_, confirmed_;
  std::vector<std::pair<TopicPartition, QueueChecker::DeliveryId>> unprobed_;

  QueueChecker::SessionId session_ = 0;
  int32_t epoch_ = 0;
  Partitions fetched_;
  // A request with epoch 0 got no response. It can still arrive, and replace a younger session.
  bool has_lost_opening_ = false;
  MonoTime requested_;
  Acks held_, sent_;
  Scope scope_;  // The callback of a request that has failed outlives the connection.
};

}  // namespace quokka
