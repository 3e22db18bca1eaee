// Tests which findings follow from failure reports, and that a healthy cluster has none.
#include "broker/failover/failover_findings.h"
#include "broker/failover/cut_findings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "broker/peers/authentication_finding.h"
#include "coord/causes/broker_causes.h"

namespace quokka::failover_findings_test {
namespace {

using ::testing::HasSubstr;

class FailoverFindings : public ::testing::Test {
 protected:
  FailoverFindings() {
    for (const int32_t id : {1, 2, 3, 4})
      brokers_.push_back({BrokerId(id), {}, {}, BrokerEpoch(id), true});
  }
  static Incarnation broker(int32_t id) { return {BrokerId(id), BrokerEpoch(id)}; }
  // Adds a report of `witness` that `subject` failed 2 s ago.
  void report(int32_t subject, int32_t witness, Evidence evidence = Evidence::silence) {
    FailureReport made{broker(subject), broker(witness), evidence};
    if (evidence == Evidence::disk) made.disks.directories = {"/data/b"};
    reports_.push_back({made, now_ - Duration::seconds(2)});
  }
  void find_silent(int32_t id) {
    found_ = {explain_silence(BrokerId(id), Duration::seconds(1), Error{})};
  }
  Problems findings(const Question& question = {}) const {
    ClusterUpdate update;
    update.brokers = brokers_;
    ViewChanges changes;
    const ClusterViewPtr view = ClusterView().after(update, changes);
    const Accusations accusations = judge(reports_, brokers_, broker(1));
    return explain_suspicions({*view, accusations, probations_, is_on_, now_, WallTime{10'000}},
                              question, found_);
  }
  Problem only_finding() const {
    const Problems all = findings();
    EXPECT_EQ(all.size(), 1U);
    return all.empty() ? Problem() : all.front();
  }

  const MonoTime now_ = MonoTime() + Duration::seconds(100);
  BrokerViews brokers_;
  std::vector<DatedReport> reports_;
  std::map<BrokerId, Probation::Term> probations_;
  bool is_on_ = true;
  Problems found_;
};

TEST_F(FailoverFindings, ACutHasItsDirectionAndItsPartitions) {
  const BrokerId one(1), two(2);
  ClusterUpdate update;
  update.topics.push_back({"t", {}, {}});
  int32_t index = 0;
  for (const std::vector<BrokerId>& isr : {std::vector{one, two}, {one}, {two, one}})
    update.topics[0].partitions.push_back(
        {PartitionIndex(index++), isr[0], {}, {}, {}, isr, {one, two}, {}});
  ViewChanges changes;
  const Problems found = explain_cuts({{two, one}}, *ClusterView().after(update, changes), {});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].severity, Severity::error);
  for (const char* part : {"Broker 2 cannot reach broker 1", "No cut is reported in the opposite",
                           "acks=all to t-0.", "ISR of t-1."})
    EXPECT_THAT(found[0].cause, HasSubstr(part));
}

TEST_F(FailoverFindings, AuthenticationExplainsASuspicionOnlyIfItFailsForEveryWitness) {
  report(3, 1);
  report(3, 2);
  for (const int32_t client : {4, 1, 2}) {
    EXPECT_THAT(only_finding().cause, HasSubstr("does not respond"));
    found_.push_back(explain_failed_authentication(BrokerId(client), BrokerId(3), Error{}));
  }
  EXPECT_THAT(only_finding().cause, HasSubstr("because authentication fails"));
}

TEST_F(FailoverFindings, ASuspectIsNamedWithItsEvidenceInEveryExplanation) {
  report(3, 1, Evidence::refused);
  report(3, 2);
  const Problem problem = only_finding();
  EXPECT_EQ(problem.kind, "broker-suspected");
  EXPECT_EQ(problem.severity, Severity::warning);
  EXPECT_EQ(problem.since, WallTime{8000});
  EXPECT_THAT(problem.cause,
              HasSubstr("it refuses connections from broker 1 and does not respond to broker 2."));
  EXPECT_EQ(findings(parse_question("topic=orders").value()), Problems{problem});
}

TEST_F(FailoverFindings, OneWitnessMakesNoSuspect) {
  report(3, 2);
  EXPECT_EQ(only_finding().kind, "contact-lost");
  EXPECT_THAT(only_finding().advice, HasSubstr("between broker 3 and broker 2"));
  EXPECT_TRUE(findings(parse_question("topic=orders").value()).empty());
  EXPECT_EQ(accused_in(judge(reports_, brokers_, broker(1))).unconfirmed, std::set{BrokerId(3)});
  find_silent(3);
  EXPECT_THAT(only_finding().cause, HasSubstr("because only broker 2 reports it as failed"));
}

TEST_F(FailoverFindings, TooManySuspectsAreAnError) {
  for (const int32_t subject : {3, 4})
    for (const int32_t witness : {1, 2}) report(subject, witness);
  const Problems all = findings();
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].severity, Severity::error);
  EXPECT_THAT(all[0].cause, HasSubstr("Too many brokers seem to have failed at once"));
  const AccusedBrokers accused = accused_in(judge(reports_, brokers_, broker(1)));
  EXPECT_TRUE(accused.are_too_many);
  EXPECT_TRUE(accused.is_unreachable(BrokerId(4)));
}

TEST_F(FailoverFindings, AHungDiskIsNamed) {
  report(3, 3, Evidence::disk);
  EXPECT_EQ(only_finding().kind, "disk-hangs");
  EXPECT_THAT(only_finding().cause,
              HasSubstr("Broker 3 reports that writes hang in log directory /data/b."));
}

TEST_F(FailoverFindings, AProbationIsShownWhileItsBrokerIsLive) {
  probations_[BrokerId(4)] = {2, now_ + Duration::seconds(15)};
  EXPECT_THAT(only_finding().cause, HasSubstr("no leaderships back for another 15 s"));
  brokers_.pop_back();
  EXPECT_TRUE(findings().empty());
}

TEST_F(FailoverFindings, TheLackOfFastFailoverIsMentionedOnlyForASilentBroker) {
  brokers_.resize(2);
  brokers_[0].has_heartbeats = false;
  EXPECT_TRUE(findings().empty());
  find_silent(2);
  EXPECT_THAT(only_finding().cause, HasSubstr("no other live broker sends heartbeats"));
  brokers_[0].has_heartbeats = true;
  brokers_[1].has_heartbeats = false;
  EXPECT_THAT(only_finding().cause, HasSubstr("because it runs Apache Kafka"));
  brokers_[0].has_heartbeats = false;
  EXPECT_THAT(only_finding().cause, HasSubstr("the controller runs Apache Kafka"));
  is_on_ = false;
  EXPECT_THAT(only_finding().cause, HasSubstr("quokka.failover.silence.ms is -1"));
}

}  // namespace
}  // namespace quokka::failover_findings_test
