#include <gtest/gtest.h>

#include <atomic>

#include "protocol/client/testing/scripted_broker.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/metadata.h"
#include "tools/commands/tools.h"

namespace quokka::confirm_restore_test {
namespace {

using testing::ScriptedBroker;
using testing::ScriptedRequest;

// Two brokers at one address, which report findings of the given kinds until the confirmation. The
// first one ignores the confirmation, as Kafka does.
class RestoredBrokers {
 public:
  explicit RestoredBrokers(std::vector<std::string> kinds) : kinds_(std::move(kinds)) {
    broker_.start();
  }

  int run(std::vector<std::string> arguments) const {
    arguments.push_back("--bootstrap-server=127.0.0.1:" + std::to_string(broker_.port()));
    return confirm_restore(arguments);
  }
  int32_t pending_reports() const { return pending_reports_; }
  int32_t confirmed() const { return confirmed_; }

 private:
  std::vector<uint8_t> respond(const ScriptedRequest& request) {
    if (request.key == ApiKey::METADATA) {
      std::vector<MetadataResponse::MetadataResponseBroker> brokers;
      for (const int id : {1, 2})
        brokers.push_back({BrokerId(id), "127.0.0.1", broker_.port(), std::nullopt});
      MetadataResponse response;
      response.brokers = brokers;
      return ScriptedBroker::body_of(response, request.version);
    }
    if (request.key == ApiKey::DESCRIBE_CLUSTER) {
      std::vector<DescribeClusterResponse::Problem> problems;
      for (const std::string& kind : kinds_)
        if (confirmed_ < 0 && (kind != "restore-plan-pending" || ++pending_reports_ < 3))
          problems.push_back({kind, 1, "metadata generation 12", -1, "", ""});
      DescribeClusterResponse response;
      response.wall_ms = 1;
      response.problems = problems;
      return ScriptedBroker::body_of(response, request.version);
    }
    Arena arena = Arena::for_frame(request.body.size());
    AlterPartitionReassignmentsResponse response;
    response.is_restore_confirmed = ++confirmations_ > 1;
    if (response.is_restore_confirmed)
      confirmed_ = request.as<AlterPartitionReassignmentsRequest>(arena).confirmed_generation;
    return ScriptedBroker::body_of(response, request.version);
  }

  const std::vector<std::string> kinds_;
  std::atomic<int32_t> confirmed_{-1}, confirmations_{0}, pending_reports_{0};
  ScriptedBroker broker_{
      {ApiKey::METADATA, ApiKey::DESCRIBE_CLUSTER, ApiKey::ALTER_PARTITION_REASSIGNMENTS},
      [this](const ScriptedRequest& request) { return respond(request); }};
};

TEST(ConfirmRestore, ConfirmsTheReportedGenerationOnlyWithExecute) {
  RestoredBrokers brokers({"restore-unconfirmed", "restore-would-delete"});
  EXPECT_EQ(brokers.run({}), 0);
  EXPECT_EQ(brokers.confirmed(), -1);
  EXPECT_EQ(brokers.run({"--execute"}), 0);
  EXPECT_EQ(brokers.confirmed(), 12);
}

TEST(ConfirmRestore, NeedsForceWhileBrokersAreAwaitedOrSilent) {
  for (const std::string kind : {"restore-awaits-brokers", "broker-silent", "disk-hangs"}) {
    RestoredBrokers brokers({"restore-unconfirmed", kind});
    EXPECT_EQ(brokers.run({"--execute"}), 1);
    EXPECT_EQ(brokers.confirmed(), -1);
    EXPECT_EQ(brokers.run({"--execute", "--force"}), 0);
    EXPECT_EQ(brokers.confirmed(), 12);
  }
}

TEST(ConfirmRestore, WaitsUntilTheBrokersHaveCountedTheRemoteRecords) {
  RestoredBrokers brokers({"restore-unconfirmed", "restore-plan-pending"});
  EXPECT_EQ(brokers.run({"--execute"}), 0);
  EXPECT_GE(brokers.pending_reports(), 3);
}

TEST(ConfirmRestore, AFullReportNeedsForceOnlyIfItMayLackDeletions) {
  std::vector<std::string> kinds(1000, "offline");
  kinds.back() = "restore-unconfirmed";
  EXPECT_EQ(RestoredBrokers(kinds).run({"--execute"}), 0);
  std::fill_n(kinds.begin(), 500, "restore-would-delete");
  EXPECT_EQ(RestoredBrokers(kinds).run({"--execute"}), 1);
}

TEST(ConfirmRestore, HasNothingToConfirmOnlyIfAllBrokersReported) {
  EXPECT_EQ(RestoredBrokers({"clock"}).run({"--execute"}), 0);
  EXPECT_EQ(RestoredBrokers({"broker-silent"}).run({"--execute"}), 1);
  EXPECT_EQ(RestoredBrokers({"restore-awaits-brokers"}).run({"--execute"}), 1);
}

}  // namespace
}  // namespace quokka::confirm_restore_test
