#include "tools/commands/balance/balance_verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace quokka::balance_verdict_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr BrokerId kFour(4), kFive(5);

// "continue", or the exit status and the message.
std::string verdict(const std::optional<BalanceCommand>& command, const BalanceReport& status) {
  const auto found = wait_verdict(command, status);
  if (!found) return "continue";
  return found->ok() ? "0 " + found->value() : "1 " + found->error().message;
}

BlockedMove blocked(MoveReason reason) {
  return {{"orders", PartitionIndex(3)}, reason, Obstacle::too_few_brokers, "Add a broker."};
}

TEST(BalanceVerdict, FollowsTheState) {
  BalanceReport status{.controller = kFour, .blocked = {blocked(MoveReason::repair)}};
  for (const auto& [state, expected] : std::vector<std::pair<BalanceState, std::string>>{
           {BalanceState::working, "continue"},
           {BalanceState::waiting, "continue"},
           {BalanceState::idle, "0 "},
           {BalanceState::paused, "1 The balancer is paused"},
           {BalanceState::blocked, "1 The balancer cannot continue. orders-3 is blocked: Add"}}) {
    status.state = state;
    EXPECT_THAT(verdict(std::nullopt, status), StartsWith(expected));
    EXPECT_THAT(verdict(BalanceCommand(), status), StartsWith(expected));
  }
}

TEST(BalanceVerdict, ADecommissionEndsWhenAllItsBrokersMayStop) {
  const BalanceCommand command{BalanceAction::decommission, true, {kFour, kFive}};
  BalanceReport status{.controller = kFour, .state = BalanceState::working};
  status.brokers = {{.id = kFour, .is_decommissioned = true, .may_stop = true},
                    {.id = kFive, .is_decommissioned = true}};
  EXPECT_EQ(verdict(command, status), "continue");
  status.state = BalanceState::idle;
  EXPECT_THAT(verdict(command, status), StartsWith("1 The balancer is idle, but"));
  status.state = BalanceState::blocked;  // by other work
  status.brokers[1].may_stop = true;
  EXPECT_EQ(verdict(command, status), "0 Brokers 4 and 5 may be switched off.");
  status.brokers[1].now.replicas = 1;  // may_stop is due to maintenance
  EXPECT_THAT(verdict(command, status), StartsWith("1 "));
  status.brokers[1].is_decommissioned = false;
  EXPECT_THAT(verdict(command, status),
              StartsWith("1 The decommission of broker 5 has been undone"));
}

TEST(BalanceVerdict, MaintenanceFailsOnceOnlyBlockedLeadershipsRemain) {
  const BalanceCommand command{BalanceAction::maintenance, true, {kFour}};
  BalanceReport status{.controller = kFour, .state = BalanceState::working};
  status.brokers = {{.id = kFour, .is_in_maintenance = true}};
  status.blocked = {blocked(MoveReason::leader)};
  status.moves = {{{"a", PartitionIndex(0)}, MoveReason::leader, {kFour, kFive}, {kFour, kFive}}};
  EXPECT_EQ(verdict(command, status), "continue");
  status.moves[0].reason = MoveReason::balance;
  EXPECT_THAT(verdict(command, status), StartsWith("1 Some partitions would be offline without"));
  status.brokers[0].may_stop = true;
  EXPECT_EQ(verdict(command, status), "0 Broker 4 may be switched off.");
}

TEST(BalanceVerdict, APauseEndsWithTheLastRunningMove) {
  BalanceReport status{.controller = kFour, .state = BalanceState::paused};
  status.progress = {.moves_left = 5, .moves_running = 1};
  EXPECT_EQ(verdict(BalanceCommand{BalanceAction::pause}, status), "continue");
  status.progress.moves_running = 0;
  EXPECT_THAT(verdict(BalanceCommand{BalanceAction::pause}, status), StartsWith("0 "));
}

TEST(BalanceVerdict, ACommandFailsIfItIsRejectedOrMandatoryMovesAreBlocked) {
  BalanceReport response{.controller = kFour, .notes = {"It is the last broker."}};
  EXPECT_TRUE(check_accepted(response));
  response.is_dry_run = true;
  EXPECT_THAT(check_accepted(response).error().message, HasSubstr("It is the last broker."));
  response.blocked = {blocked(MoveReason::rack)};
  EXPECT_TRUE(check_not_blocked({}, response));
  response.blocked.push_back(blocked(MoveReason::decommission));
  EXPECT_FALSE(check_not_blocked({}, response));
  EXPECT_TRUE(check_not_blocked({BalanceAction::pause}, response));
}

TEST(BalanceVerdict, ACommandFailsIfItWaitsForTheStoreOrARestore) {
  BalanceReport response{.controller = kFour, .state = BalanceState::working, .awaits_store = true};
  response.progress.moves_left = 1;
  EXPECT_FALSE(check_not_blocked({BalanceAction::balance}, response));
  EXPECT_TRUE(check_not_blocked({BalanceAction::decommission}, response));
  response.state = BalanceState::blocked;
  EXPECT_FALSE(check_not_blocked({BalanceAction::decommission}, response));
  EXPECT_TRUE(check_not_blocked({BalanceAction::maintenance}, response));
}

}  // namespace
}  // namespace quokka::balance_verdict_test
