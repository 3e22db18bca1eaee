// One share consumer of the queue workloads.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "tools/bench/acceptance_ledger.h"
#include "tools/bench/load_run.h"
#include "tools/client/frame_connection.h"
#include "tools/client/share_member.h"

namespace quokka {

// One share group's way through the backlog of a partition. Its consumers share this state.
struct QueuePass {
  std::string group;
  AcceptanceLedger accepted;
  int64_t delivered = 0;  // records
  int32_t sessions = 0;   // that the leader has opened
  bool is_ending = false;
  // Called for each fetch response that has records.
  std::function<void(int64_t records, size_t bytes, MonoTime fetch_began)> on_delivery = {};
};

// Sends the requests of Kafka's kafka-share-consumer-perf-test, but does not take batches apart. It
// accepts all records with the next fetch. It has one connection to the group coordinator and one
// to the leader, and any error ends the run. The run and the pass outlive it.
class QueueConsumer {
 public:
  QueueConsumer(LoadRun& run, QueuePass& pass, int16_t fetch_version,
                std::unique_ptr<Stream> coordinator, std::unique_ptr<Stream> leader);

  // Sends a heartbeat if one is due. The first one joins the group.
  void on_tick(MonoTime now);
  bool is_assigned() const { return !member_.assignment().empty(); }
  // Fetches until the pass is ending. The consumer then closes its session and leaves the group.
  void start_fetching() { fetch(); }
  bool has_left() const { return state_ == State::left && coordinator_.unanswered() == 0; }

 private:
  enum class State { consuming, closing, closed, left };
  struct Range {
    Offset first, end;
  };

  template <class Request>
  void send(FrameConnection& connection, const Request& request, int16_t version);
  void fetch();
  Status on_heartbeat(Bytes response);
  Status on_fetched(Bytes response, MonoTime began);
  Status on_closed(Bytes response);
  Status confirm_acknowledgements();

  LoadRun& run_;
  QueuePass& pass_;
  const int16_t fetch_version_;
  share_client::Member member_;
  share_client::Session session_;
  State state_ = State::consuming;
  bool has_session_ = false;
  MonoTime heartbeat_due_{};
  std::vector<Range> acknowledged_;  // in the request in flight
  FrameConnection coordinator_, leader_;
};

}  // namespace quokka
