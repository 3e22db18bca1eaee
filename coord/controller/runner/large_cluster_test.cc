// Counts what the controller sends and asks of ZooKeeper in a cluster that no machine could run.
// The runner, its core and its requests are real, while the other brokers are only their znodes.
// `make scale-test` sets QUOKKA_SIMULATED_BROKERS and QUOKKA_SIMULATED_PARTITIONS.
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <malloc.h>

#include <chrono>
#include <random>

#include "coord/controller/runner/testing/runner_harness.h"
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
};

// Responds to every request at once. Only the next controller applies its metadata.
class CountingPeers final : public Peers {
 public:
  CountingPeers(Loop& loop, Cost& cost, ViewHolder* successor)
      : cost_(cost), successor_(successor), scope_(loop) {}

  void set_brokers(const std::vector<PeerAddress>& /*brokers*/) override {}
  void send(BrokerId to, ControlRequest request, Answered answered) override {
    const size_t bytes = request.head.size() + (request.tail ? request.tail->size() : 0);
    const bool is_metadata = request.api_key == kUpdateMetadataKey;
    ++(is_metadata ? cost_.metadata_requests : cost_.other_requests);
    cost_.bytes += bytes;
    cost_.largest_request = std::max(cost_.largest_request, bytes);
    if (is_metadata && to == BrokerId(2) && successor_ != nullptr) apply(request);
    std::string body = answer_bytes(UpdateMetadataResponse(), request.version);
    if (request.api_key == kLeaderAndIsrKey)
      body = answer_bytes(LeaderAndIsrResponse(), request.version);
    scope_.post([body, answered = std::move(answered)]() mutable { answered(bytes_of(body)); });
  }

 private:
  void apply(const ControlRequest& request) {
    const std::string bytes = request.head + *request.tail;
    Arena arena = Arena::for_frame(bytes.size());
    const auto message = decode<UpdateMetadataRequest>(bytes_of(bytes), request.version, arena);
    ASSERT_TRUE(message);
    ClusterUpdate update{message->controller_id, message->controller_epoch, {}, {}};
    for (const auto& each : message->live_brokers)
      update.brokers.push_back({each.id, {}, std::nullopt, each.registration});
    for (const auto& topic : message->topic_states) {
      update.topics.push_back({std::string(topic.topic_name), topic.topic_id, {}});
      for (const auto& each : topic.partition_states) {
        update.topics.back().partitions.push_back({each.partition_index,
                                                   each.leader,
                                                   each.leader_epoch,
                                                   each.controller_epoch,
                                                   PartitionEpoch(each.zk_version),
                                                   {each.isr.begin(), each.isr.end()},
                                                   {each.replicas.begin(), each.replicas.end()},
                                                   {}});
      }
    }
    successor_->apply(update);
  }

  Cost& cost_;
  ViewHolder* const successor_;
  Scope scope_;
};

class LargeClusterTest : public ::testing::Test {
 protected:
  struct Controller {
    Controller(LargeClusterTest& test, int32_t id, ViewHolder& view, ViewHolder* successor)
        : session(test.zookeeper_, test.loop_),
          peers(test.loop_, test.cost_, successor),
          runner(
              {ControllerConfig{.id = BrokerId(id), .auto_leader_rebalance = false}, "PLAINTEXT"},
              {[] { return false; }}, {test.loop_, session, peers, test.random_, view}) {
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
    controller_.emplace(*this, 1, first_view_, &second_view_);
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
    broker.has_heartbeats = broker.has_eligibility = true;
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

  // Each leader proposes the broker a millisecond after the one before.
  size_t rejoin(BrokerId id) {
    std::map<BrokerId, std::vector<AlterIsr>> by_leader;
    const Picture& picture = controller_->runner.term()->picture;
    for (const TopicPartition& tp : picture.partitions_on({id})) {
      const LeaderAndIsr& state = *picture.partition(tp)->state;
      AlterIsr proposal{tp.topic,  {}, tp.partition, state.leader_epoch, state.partition_epoch,
                        state.isr, {}};
      proposal.isr.push_back(id);
      by_leader[state.leader].push_back(std::move(proposal));
    }
    for (auto& [leader, proposals] : by_leader) {
      controller_->runner.alter_partition(
          {leader, picture.broker(leader)->epoch, 3, std::move(proposals)},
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
  zookeeper_.expire(controller_->session.session_id());
  controller_.reset();
  fmt::print("The controller's heap: {} MB\n", (with_controller - heap_bytes()) / 1'000'000);
  const Cost election = measure("The controller fails", [&] {
    zookeeper_.erase(znodes::broker_path(BrokerId(1)));
    controller_.emplace(*this, 2, second_view_, &second_view_);
  });
  EXPECT_EQ(count_in_sync([](const Replicas& isr) { return contains(isr, BrokerId(1)); }), 0U);
  EXPECT_LE(election.metadata_requests + election.other_requests, 3 * brokers);
}

}  // namespace
}  // namespace quokka::large_cluster_test
