// The clients of a simulated link: the operator's tool, and the applications of each cluster.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "coord/link/command.h"
#include "integration-tests/simulation/link/link_observer.h"
#include "integration-tests/simulation/transactions.h"

namespace quokka::simulation {

// One run of `quokka link`, with the requests of tools/commands/link. Destroying it is Ctrl-C.
class LinkTool final : public Client {
 public:
  using Client::Client;
  ~LinkTool() override { loop_.stop(); }

  // Repeats the command until the report waits for nothing.
  void run(links::LinkCommand command);
  void show_status();
  // It is set once the tool has ended.
  const std::optional<Result<links::LinksReport>>& result() const { return result_; }
  const std::string& waits_for() const { return waits_for_; }
  // When the last request was sent. The result is not older.
  MonoTime asked_at() const { return asked_at_; }

 private:
  void find_controller();
  template <class Response, class Request>
  void ask(int controller, const Request& request);
  void on_report(Result<links::LinksReport> report);

  std::optional<links::LinkCommand> command_;
  std::optional<Result<links::LinksReport>> result_;
  std::string waits_for_;
  MonoTime asked_at_{};
};

struct LinkPorts {
  Agenda& agenda;
  Network& network;
  History& history;
  LinkObserver& observer;
};

// An idempotent producer with one batch in flight, which it sends until it is acknowledged, also to
// a mirror. The test chooses its producer id, so that a producer of the other cluster has the same.
class CollidingProducer final : public Client {
 public:
  CollidingProducer(LinkPorts ports, const LinkedCluster& cluster, int id, ProducerId producer_id,
                    Duration pause_max);
  ~CollidingProducer() override { loop_.stop(); }

  // An inactive producer completes its batch, and makes no further one.
  void set_active(bool is_active) { is_active_ = is_active; }
  // While it is set, a request that is rejected because the topic is a mirror is a violation.
  void expect_writable(bool is_expected) { expects_writable_ = is_expected; }
  bool is_idle() const { return batch_.empty(); }
  uint64_t acknowledged() const { return next_.number; }
  uint64_t rejected() const { return rejected_; }

 private:
  void go_on(Duration pause_max);
  void send_batch();
  void on_response(ErrorCode error, Offset offset, bool was_writable);

  const LinkPorts ports_;
  const LinkedCluster& cluster_;
  const ProducerId producer_id_;
  const Duration pause_max_;
  RecordId next_;
  std::map<int, int32_t> sequences_;
  int partition_ = 0;
  std::vector<uint8_t> batch_;
  bool is_active_ = true, expects_writable_ = false;
  uint64_t rejected_ = 0;
};

// While it is active, it commits the ends of the partitions for a group without members. Otherwise
// it reads the group's offsets, and requires that copied ones are not beyond the end of the log.
class OffsetCommitter final : public CoordinatedClient {
 public:
  using Offsets = std::map<int, Offset>;

  OffsetCommitter(LinkPorts ports, const LinkedCluster& cluster, int id);
  ~OffsetCommitter() override { loop_.stop(); }

  void set_active(bool is_active) { is_active_ = is_active; }
  bool is_idle() const { return pending_.empty(); }
  const Offsets& committed() const { return committed_; }
  const Offsets& fetched() const { return fetched_; }

 private:
  void go_on();
  void commit(int broker);
  void fetch(int broker);

  const LinkPorts ports_;
  const LinkedCluster& cluster_;
  Offsets pending_, committed_, fetched_;
  bool is_active_ = false;
};

// The applications of one cluster. Their client ids are `first_id` and the next few.
class LinkLoad {
 public:
  LinkLoad(LinkPorts ports, const LinkedCluster& cluster, int first_id);

  void start_producers();
  // The transactions on the plain topic are recorded in `recorded`, which must outlive this object.
  // Returns the producer number in their records.
  uint32_t start_transactions(TransactionHistory& recorded);
  void finish_transactions();
  bool have_transactions_ended() const;
  // Lets all clients complete their work.
  void stop();
  bool is_idle() const;
  void expect_writable(bool is_expected);

  OffsetCommitter& committer() { return committer_; }
  uint64_t acknowledged() const;
  uint64_t rejected() const;

 private:
  const LinkPorts ports_;
  const LinkedCluster& cluster_;
  int next_id_;
  OffsetCommitter committer_;
  std::vector<std::unique_ptr<CollidingProducer>> producers_;
  TransactionHistory of_table_{ports_.history};  // It is not checked.
  std::vector<std::unique_ptr<TransactionWriter>> writers_;
};

}  // namespace quokka::simulation
