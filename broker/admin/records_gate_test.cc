#include "broker/admin/records_gate.h"

#include <gtest/gtest.h>

#include "broker/config/config_entries.h"
#include "protocol/base/testing/log_capture.h"

namespace quokka {
namespace {

class RecordsGateTest : public ::testing::Test {
 protected:
  using Verdict = RecordsGate::Verdict;

  void use_up_guesses(const std::string& address) {
    for (int64_t i = 0; i < RecordsGate::kGuessesMax; ++i)
      ASSERT_EQ(gate_.check(address, "guess", now_), Verdict::wrong_password);
  }

  LogCapture log_;
  RecordsGate gate_{{true, "hunter2"}};
  MonoTime now_{1'000'000};
};

TEST_F(RecordsGateTest, RequiresThePasswordIfOneIsSet) {
  EXPECT_EQ(RecordsGate({false, "hunter2"}).check("a", "hunter2", now_), Verdict::off);
  EXPECT_EQ(RecordsGate({true, ""}).check("a", std::nullopt, now_), Verdict::allowed);
  EXPECT_EQ(gate_.check("a", std::nullopt, now_), Verdict::no_password);
  EXPECT_EQ(gate_.check("a", "hunter", now_), Verdict::wrong_password);
  EXPECT_EQ(gate_.check("a", "hunter2", now_), Verdict::allowed);
  EXPECT_FALSE(log_.contains("hunter"));
}

TEST_F(RecordsGateTest, LimitsTheGuessesOfEachAddress) {
  for (int i = 0; i < 20; ++i) EXPECT_EQ(gate_.check("a", "", now_), Verdict::no_password);
  use_up_guesses("a");
  EXPECT_EQ(gate_.check("a", "hunter2", now_), Verdict::too_many_guesses);
  EXPECT_EQ(gate_.check("b", "hunter2", now_), Verdict::allowed);
  now_ = now_ + RecordsGate::kGuessInterval;
  EXPECT_EQ(gate_.check("a", "hunter2", now_), Verdict::allowed);
  EXPECT_EQ(gate_.check("a", "guess", now_), Verdict::wrong_password);
  EXPECT_EQ(gate_.check("a", "guess", now_), Verdict::too_many_guesses);
}

TEST_F(RecordsGateTest, FurtherAddressesShareOneAllowance) {
  for (size_t i = 0; i <= RecordsGate::kAddressesMax; ++i) use_up_guesses(std::to_string(i));
  EXPECT_EQ(gate_.check("new", "guess", now_), Verdict::too_many_guesses);
}

TEST_F(RecordsGateTest, LogsEachReaderOfAPartitionOnceAMinute) {
  const TopicPartition orders{"orders", PartitionIndex(3)};
  for (const char* address : {"10.0.0.1", "10.0.0.1", "10.0.0.2"})
    gate_.log_read(address, orders, now_);
  EXPECT_TRUE(log_.contains("Client 10.0.0.2 reads records of orders-3"));
  EXPECT_EQ(log_.drain().size(), 2u);
  now_ = now_ + RecordsGate::kLogInterval;
  gate_.log_read("10.0.0.1", orders, now_);
  EXPECT_EQ(log_.drain().size(), 1u);
  for (int32_t i = 0; i < 5000; ++i) gate_.log_read("a", {"t", PartitionIndex(i)}, now_);
  EXPECT_LE(log_.drain().size(), RecordsGate::kLoggedReadsMax);
}

TEST(RecordViewerConfig, IgnoresDynamicConfigsAndHidesThePassword) {
  ConfigSources sources;
  sources.fixed = {{"quokka.admin.records.password", "hunter2"}};
  sources.cluster_default = {{"quokka.admin.records.enable", "true"}};
  sources.broker = {{"quokka.admin.records.password", "chosen"}};
  EXPECT_FALSE(record_viewer_config(sources).shows_records);
  EXPECT_EQ(record_viewer_config(sources).records_password, "hunter2");
  for (const ConfigEntry& each : describe_broker(sources)) {
    if (each.name != "quokka.admin.records.password") continue;
    EXPECT_TRUE(each.sensitive && !each.value);
  }
}

}  // namespace
}  // namespace quokka
