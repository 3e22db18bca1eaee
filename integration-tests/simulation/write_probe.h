// A client that finds out for how long a partition rejects writes with acks=all.
#pragma once

#include <cstdint>
#include <vector>

#include "integration-tests/simulation/client.h"

namespace quokka::simulation {

// It writes one record at a time, gives up on a request quickly, and then asks a healthy broker for
// the leader. So the timeouts of a client are no part of the result. QuietCluster owns it and runs
// it on the test's thread.
class WriteProbe final : public Client {
 public:
  // The references must outlive this object.
  WriteProbe(Agenda& agenda, Network& network, const ClusterShape& shape, History& history,
             int number)
      : Client(agenda, network, shape, number),
        history_(history),
        writes_(static_cast<uint32_t>(number) << 20) {}
  ~WriteProbe() override { loop_.stop(); }

  void start(int partition, int healthy_broker, Duration interval = Duration::millis(20));
  // The loss of an acknowledged record is a violation with acks=1 too.
  void set_acks(int16_t acks) { acks_ = acks; }
  void finish() { is_finished_ = true; }
  // Returns the longest time without an acknowledgement between `begin` and now.
  Duration longest_pause_since(MonoTime begin) const;

 private:
  void find_leader();
  void write(int leader);
  void on_written(int leader, ErrorCode error, Offset offset);
  // Each record has a producer of its own, because a request that timed out may be appended after a
  // later one, which the history would take for a reordering.
  RecordId record_id() const { return {writes_, 0}; }

  History& history_;
  int partition_ = 0;
  int healthy_broker_ = 0;
  Duration interval_;
  int16_t acks_ = -1;
  uint32_t writes_;
  std::vector<uint8_t> batch_;  // of the request in flight
  std::vector<MonoTime> acknowledgements_;
  bool is_finished_ = false;
};

}  // namespace quokka::simulation
