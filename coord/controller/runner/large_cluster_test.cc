// Counts what the controller sends and asks of ZooKeeper in a cluster that no machine could run.
// The runner, its core and its requests are real, while the other brokers are only their znodes.
// `make scale-test` sets QUOKKA_SIMULATED_BROKERS and QUOKKA_SIMULATED_PARTITIONS.
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <chrono>
#include <random>

#include "coord/controller/runner/testing/runner_harness.h"
#include "coord/controller/runner/update_of_request.h"
#include "coord/view/digest.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/text_parts.h"

namespace quokka::large_cluster_test {
namespace {

constexpr int32_t kPartitionsPerTopic = 100;

int32_t size_from(const char* variable, int32_t otherwise) {
  const char* text = ::getenv(variable);
  return text != nullptr ? number_in<int32_t>(text).value_or(otherwise) : otherwise;
}

size_t heap_bytes() {
  const struct mallinfo2 heap = mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

struct Cost {
  size_t metadata_requests = 0, other_requests = 0, bytes = 0, largest_request = 0;
  size_t zookeeper_requests = 0, znodes_written = 0;
  std::map<BrokerId, size_t> metadata_bytes;
};

// Responds to every request at once. Only broker 2, the next controller, applies its metadata, and
// all brokers report the digests of its view.
class CountingPeers final : public Peers {
 public:
  CountingPeers(Loop& loop, Cost& cost, ViewHolder& successor)
      : cost_(cost), successor_(successor), scope_(loop) {}

  void set_brokers(const std::vector<PeerAddress>& /*brokers*/) override {}
  void send(BrokerId to, ControlRequest request, Answered answered) override {
    const size_t bytes = request.head.size() + (request.tail ? request.tail->size() : 0);
    const bool is_metadata = request.api_key == kUpdateMetadataKey;
    ++(is_metadata ? cost_.metadata_requests : cost_.other_requests);
    cost_.bytes += bytes;
    cost_.largest_request = std::max(cost_.largest_request, bytes);
    if (is_metadata) cost_.metadata_bytes[to] += bytes;
    // The receivers of one update share its tail, and broker 2 is not the first of them.
    if (is_metadata && request.tail != std::exchange(last_tail_, request.tail))
      response_ = std::make_shared<UpdateMetadataResponse>();
    if (is_metadata && to == BrokerId(2)) apply(request);
    scope_.post([this, to, is_metadata, version = request.version, response = response_,
                 answered = std::move(answered)]() mutable {
      if (!is_metadata) return answered(bytes_of(answer_bytes(LeaderAndIsrResponse(), version)));
      UpdateMetadataResponse own = *response;
      if (to == outdated && own.partitions_digest != 0) own.partitions_digest += 2;
      answered(bytes_of(answer_bytes(own, version)));
    });
  }

  BrokerId outdated;  // It has missed an update of the former controller.

 private:
  void apply(const ControlRequest& request) {
    const std::string bytes = request.head + *request.tail;
    Arena arena = Arena::for_frame(bytes.size());
    const auto message = decode<UpdateMetadataRequest>(bytes_of(bytes), request.version, arena);
    ASSERT_TRUE(message);
    successor_.apply(update_of(*message, request.version));
    response_->brokers_digest = successor_.get()->brokers_digest();
    if (message->asks_for_partitions_digest)
      response_->partitions_digest = partitions_digest(*successor_.get());
  }

  Cost& cost_;
  ViewHolder& successor_;
  std::shared_ptr<const std::string> last_tail_;
  std::shared_ptr<UpdateMetadataResponse> response_;
  Scope scope_;
};

class LargeClusterTest : public ::testing::Test {
 protected:
  struct Controller {
    Controller(LargeClusterTest& test, int32_t id, ViewHolder& view)
        : session(test.zookeeper_, test.loop_),
          peers(test.loop_, test.cost_, test.second_view_),
          runner(
              {ControllerConfig{.id = BrokerId(id), .auto_leader_rebalance = false}, "PLAINTEXT"},
              {[] { return false; }}, {test.loop_, session, peers, test.random_, view}) {
      peers.outdated = test.outdated_;
      runner.start();
      test.settle();
      runner.on_registered();
    }

    FakeSession session;
    CountingPeers peers;
    ControllerRunner runner;
  };

  LargeClusterTest() {
    for (const std::string& path : znodes::persistent_paths()) zookeeper_.put(path, std::nullopt);
    for (int32_t id = 1; id <= brokers_; ++id) register_broker(id);
    for (int32_t i = 0; i < partitions_ / kPartitionsPerTopic; ++i) put_topic(i);
    controller_.emplace(*this, 1, first_view_);
    settle();
  }

  // ManualLoop::run_ready would take a million tasks for an endless loop.
  void settle() {
    while (loop_.run_one()) {
    }
  }

  void register_broker(int32_t id) {
    znodes::Broker broker;
    broker.endpoints = {{"PLAINTEXT", fmt::format("broker-{}.example.com", id), 9092, 0}};
    broker.has_heartbeats = broker.has_eligibility = broker.has_metadata_digests = true;
    zookeeper_.put(znodes::broker_path(BrokerId(id)), znodes::encode(broker));
  }

  void put_topic(int32_t number) {
    znodes::Topic topic;
    topic.id = TopicId{random_.next() | 1, random_.next()};
    for (int32_t index = 0; index < kPartitionsPerTopic; ++index) {
      Replicas& replicas = topic.partitions[PartitionIndex(index)];
      while (replicas.size() < 3) {
        const BrokerId id(std::uniform_int_distribution<int32_t>(1, brokers_)(placement_));
        if (!contains(replicas, id)) replicas.push_back(id);
      }
    }
    zookeeper_.put(znodes::topic_path(fmt::format("topic-{}", number)), znodes::encode(topic));
  }

  std::map<BrokerId, std::vector<AlterIsr>> proposals_to_add(BrokerId id) const {
    std::map<BrokerId, std::vector<AlterIsr>> by_leader;
    const Picture& picture = controller_->runner.term()->picture;
    for (const TopicPartition& tp : picture.partitions_on({id})) {
      const LeaderAndIsr& state = *picture.partition(tp)->state;
      AlterIsr proposal{tp.topic,  {}, tp.partition, state.leader_epoch, state.partition_epoch,
                        state.isr, {}};
      proposal.isr.push_back(id);
      for (const BrokerId member : proposal.isr) proposal.isr_epochs.push_back(epoch_of(member));
      by_leader[state.leader].push_back(std::move(proposal));
    }
    return by_leader;
  }
  BrokerEpoch epoch_of(BrokerId id) const {
    return controller_->runner.term()->picture.broker(id)->epoch;
  }

  // Each leader proposes the broker a millisecond after the one before.
  size_t rejoin(BrokerId id) {
    auto by_leader = proposals_to_add(id);
    for (auto& [leader, proposals] : by_leader) {
      controller_->runner.alter_partition(
          {leader, epoch_of(leader), 3, std::move(proposals)},
          [](const AlterIsrAnswer& answer) { EXPECT_EQ(answer.error, ErrorCode::NONE); });
      loop_.advance(Duration::millis(1));
    }
    return by_leader.size();
  }

  Cost measure(const std::string& title, const std::function<void()>& event) {
    cost_ = {};
    zookeeper_.forget_writes();
    const size_t calls_before = controller_ ? controller_->session.calls() : 0;
    const auto began = std::chrono::steady_clock::now();
    event();
    settle();
    loop_.advance(Duration::seconds(1));
    const std::chrono::duration<double> took = std::chrono::steady_clock::now() - began;
    cost_.zookeeper_requests = controller_->session.calls() - calls_before;
    for (const FakeZookeeper::Write& write : zookeeper_.writes())
      cost_.znodes_written += write.op.kind == ZkOp::Kind::check ? 0U : 1U;
    fmt::print(
        "{}: {} UpdateMetadata and {} LeaderAndIsr requests with {} bytes, the largest {}; {} "
        "ZooKeeper requests, {} znodes written; {:.2f} s\n",
        title, cost_.metadata_requests, cost_.other_requests, cost_.bytes, cost_.largest_request,
        cost_.zookeeper_requests, cost_.znodes_written, took.count());
    std::fflush(stdout);
    return cost_;
  }

  void end_controller() {
    zookeeper_.expire(controller_->session.session_id());
    controller_.reset();
  }
  Cost elect_successor() {
    return measure("The controller fails", [&] {
      zookeeper_.erase(znodes::broker_path(BrokerId(1)));
      controller_.emplace(*this, 2, second_view_);
    });
  }

  // Returns the number of partitions that have these replicas in sync in the metadata.
  size_t count_in_sync(const std::function<bool(const Replicas&)>& condition) const {
    size_t count = 0;
    second_view_.get()->for_each_topic([&](const TopicView& topic) {
      for (const PartitionView& each : topic.partitions) count += condition(each.isr) ? 1U : 0U;
    });
    return count;
  }

  const int32_t brokers_ = size_from("QUOKKA_SIMULATED_BROKERS", 60);
  const int32_t partitions_ = size_from("QUOKKA_SIMULATED_PARTITIONS", 1200);
  const LogCapture log_;
  ManualLoop loop_;
  FakeZookeeper zookeeper_{loop_};
  FakeRandom random_;
  std::mt19937 placement_{1};
  Cost cost_;
  BrokerId outdated_;
  ViewHolder first_view_, second_view_;
  std::optional<Controller> controller_;
};

TEST_F(LargeClusterTest, FailuresCostEachBrokerAFewRequests) {
  const auto brokers = static_cast<size_t>(brokers_);
  const BrokerId victim(3);
  const auto has_victim = [&](const Replicas& isr) { return contains(isr, victim); };
  const size_t replicas = count_in_sync(has_victim);

  const Cost failure =
      measure("A broker fails", [&] { zookeeper_.erase(znodes::broker_path(victim)); });
  EXPECT_EQ(count_in_sync(has_victim), 0U);
  EXPECT_LE(failure.metadata_requests + failure.other_requests, 2 * brokers);
  EXPECT_LE(failure.znodes_written, replicas + 2);

  size_t leaders = 0;
  const Cost recovery = measure("It returns and joins the ISRs", [&] {
    register_broker(victim.value);
    settle();
    leaders = rejoin(victim);
  });
  EXPECT_EQ(count_in_sync(has_victim), replicas);
  EXPECT_GT(leaders, brokers / 2);
  EXPECT_LE(recovery.metadata_requests, 4 * brokers) << "the expansions are merged";

  const size_t with_controller = heap_bytes();
  end_controller();
  fmt::print("The controller's heap: {} MB\n", (with_controller - heap_bytes()) / 1'000'000);
  const Cost election = elect_successor();
  EXPECT_EQ(count_in_sync([](const Replicas& isr) { return contains(isr, BrokerId(1)); }), 0U);
  EXPECT_LE(election.metadata_requests + election.other_requests, 3 * brokers);
  EXPECT_LT(election.metadata_bytes.at(victim), 2 * failure.metadata_bytes.at(BrokerId(4)))
      << "a new controller sends only the partitions that it has changed";
}

TEST_F(LargeClusterTest, OnlyABrokerWithAnotherViewGetsAllPartitionsFromANewController) {
  end_controller();
  outdated_ = BrokerId(5);
  const Cost election = elect_successor();
  const size_t repeated =
      election.metadata_bytes.at(outdated_) - election.metadata_bytes.at(BrokerId(4));
  EXPECT_GT(repeated, 40 * static_cast<size_t>(partitions_));
  EXPECT_LT(election.metadata_bytes.at(BrokerId(4)), repeated / 4);
}

TEST_F(LargeClusterTest, WaitingAlterPartitionRequestsShareAWriteAndGetTheirOwnResponses) {
  const BrokerId victim(3);
  zookeeper_.erase(znodes::broker_path(victim));
  settle();
  register_broker(victim.value);
  settle();
  const auto by_leader = proposals_to_add(victim);
  const BrokerId restarted = std::next(by_leader.begin(), 5)->first;
  std::map<BrokerId, AlterIsrAnswer> answers;
  const Cost cost = measure("All leaders propose at once", [&] {
    for (const auto& [leader, proposals] : by_leader)
      controller_->runner.alter_partition(
          {leader, leader == restarted ? BrokerEpoch(0) : epoch_of(leader), 3, proposals},
          [&, id = leader](AlterIsrAnswer answer) { answers[id] = std::move(answer); });
  });
  EXPECT_LT(cost.zookeeper_requests, by_leader.size() / 4);
  EXPECT_EQ(answers.at(restarted).error, ErrorCode::STALE_BROKER_EPOCH);
  for (const auto& [leader, proposals] : by_leader) {
    if (leader == restarted) continue;
    const auto& partitions = answers.at(leader).partitions;
    ASSERT_EQ(partitions.size(), proposals.size()) << leader;
    for (size_t i = 0; i < partitions.size(); ++i) {
      EXPECT_EQ(partitions[i].partition, proposals[i].partition);
      EXPECT_EQ(partitions[i].state.isr, proposals[i].isr);
    }
  }
}

TEST_F(LargeClusterTest, MovesShareTheirUpdatesWhichOmitTheBrokers) {
  const Picture& picture = controller_->runner.term()->picture;
  const BrokerId destination(4);
  std::vector<TopicPartition> moved;
  const Cost cost = measure("50 moves start", [&] {
    for (int32_t index = 0; moved.size() < 50; ++index) {
      const TopicPartition tp{"topic-0", PartitionIndex(index)};
      Replicas target = picture.partition(tp)->assignment.replicas;
      if (contains(target, destination)) continue;
      target.back() = destination;
      moved.push_back(tp);
      controller_->runner.alter_reassignments({{tp, target}}, Duration(), [](const auto&) {});
      loop_.advance(Duration::millis(1));
    }
  });
  for (const TopicPartition& tp : moved)
    EXPECT_TRUE(contains(second_view_.get()->partition(tp)->replicas, destination)) << tp;
  EXPECT_EQ(second_view_.get()->brokers().size(), static_cast<size_t>(brokers_));
  EXPECT_LE(cost.metadata_requests, 2 * static_cast<size_t>(brokers_));
  EXPECT_LT(cost.metadata_bytes.at(destination), 70 * moved.size());
}

}  // namespace
}  // namespace quokka::large_cluster_test
