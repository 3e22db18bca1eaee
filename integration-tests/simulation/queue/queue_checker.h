// Decides whether the deliveries of one share group keep the promises of a queue.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

// The numbers are those of ShareFetch and ShareAcknowledge.
enum class QueueAck : int8_t { gap = 0, accept = 1, release = 2, reject = 3, renew = 4 };

struct QueuedRecord {
  TopicPartition partition;
  Offset offset;

  auto operator<=>(const QueuedRecord&) const = default;
};

struct QueueViolation {
  enum class Kind {
    lost,             // neither accepted, nor rejected, nor delivered as often as the limit allows
    two_holders,      // delivered while another lock was valid
    delivered_again,  // delivered after a confirmed acceptance or rejection
    uncommitted,      // delivered, but aborted or not in the log
    delivery_count,   // above the limit, or not above that of a confirmed release
  };
  Kind kind = Kind::lost;
  std::string text;
};

// Collects what share consumers sent and received, with the times of one monotonic clock. A broker
// acts at some moment between a request and its response, so the checker reports only what no such
// moments can explain. It performs nothing and belongs to one thread. The simulation and the fault
// table both use it.
//
// A lock ends with its timeout, its acknowledgement, the end of its share session, or a new leader
// epoch. Consumers do not see when a session ends, so they report the evidence that it has not.
class QueueChecker {
 public:
  using DeliveryId = size_t;
  using SessionId = size_t;

  struct Delivery {
    QueuedRecord record;
    SessionId session = 0;
    int16_t count = 1;
    MonoTime requested, received;
  };
  struct Counts {
    uint64_t delivered = 0, redelivered = 0, at_limit = 0;
    uint64_t accepted = 0, released = 0, rejected = 0, renewed = 0;  // confirmed ones
    uint64_t refused = 0;

    Counts& operator+=(const Counts& more);
    std::string str() const;
  };

  QueueChecker(Duration lock_duration, int16_t delivery_limit)
      : lock_duration_(lock_duration), delivery_limit_(delivery_limit) {}

  // The group must get this record: it is in the log, and its transaction, if any, has committed.
  void on_committed(const QueuedRecord& record) { records_[record].is_committed = true; }

  SessionId on_session_opened(std::string member, int broker);
  // The broker has served a request of the session that was sent at this time.
  void on_session_alive(SessionId session, MonoTime sent) { sessions_[session].alive = sent; }

  DeliveryId on_delivered(const Delivery& delivery);
  // The broker was in this leader epoch both before and after the delivery. Other deliveries are
  // exempt from the comparison of locks.
  void on_leader_epoch_known(DeliveryId id, LeaderEpoch epoch) { locks_[id].leader_epoch = epoch; }
  // A broker has put the record into a response, which may not reach the consumer.
  void on_handed_out(const QueuedRecord& record, int16_t count);
  // For callers that cannot see those responses: any record may have used up one more delivery.
  void on_response_lost(const TopicPartition& partition) { ++lost_responses_[partition]; }

  // An acknowledgement that is neither confirmed nor refused may or may not have taken effect.
  void on_ack_sent(DeliveryId id, QueueAck ack, MonoTime now);
  void on_ack_confirmed(DeliveryId id, MonoTime now);
  void on_ack_refused(DeliveryId id);

  // Whether every committed record may be accepted or given up by now.
  bool is_drained() const;
  // Call it when the consumers have had the time to drain the queue.
  std::vector<QueueViolation> violations() const;
  const Counts& counts() const { return counts_; }
  Duration lock_duration() const { return lock_duration_; }

 private:
  struct Session {
    std::string member;
    int broker = 0;
    MonoTime alive;
  };
  struct Lock {
    Delivery delivery;
    LeaderEpoch leader_epoch;
    MonoTime granted;  // when the request was sent that began the lock, or last renewed it
    // The latest acknowledgement.
    std::optional<QueueAck> ack;
    MonoTime ack_sent;
    std::optional<MonoTime> ack_confirmed;
    bool is_ack_refused = false;

    bool asks_to_finish() const { return ack == QueueAck::accept || ack == QueueAck::reject; }
  };
  struct Record {
    bool is_committed = false;
    int16_t count = 0;  // the highest delivery count
    std::vector<DeliveryId> deliveries;
  };

  bool may_be_exhausted(const QueuedRecord& name, const Record& record) const;
  bool may_be_finished(const QueuedRecord& name, const Record& record) const;
  bool proves_ownership(const Lock& lock) const;
  MonoTime held_until(const Lock& lock) const;
  std::optional<QueueViolation> compare(const Lock& first, const Lock& second) const;
  std::string describe(const Lock& lock) const;

  const Duration lock_duration_;
  const int16_t delivery_limit_;
  std::vector<Session> sessions_;
  std::vector<Lock> locks_;
  std::map<QueuedRecord, Record> records_;
  std::map<TopicPartition, int> lost_responses_;
  Counts counts_;
};

}  // namespace quokka
