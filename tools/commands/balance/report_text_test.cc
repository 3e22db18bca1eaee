#include "tools/commands/balance/report_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/commands/balance/progress_display.h"

namespace quokka::report_text_test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr BrokerId kOne(1), kTwo(2);

BalanceReport decommission_status() {
  BalanceReport report{.controller = kOne, .state = BalanceState::working, .throttle = 1024};
  report.progress = {.moves_left = 1, .moves_running = 1, .bytes_left = 1536, .seconds_left = 2};
  report.brokers = {{.id = kOne, .after = {1, 1, 2048, 0}},
                    {.id = kTwo, .is_decommissioned = true, .now = {1, 1, 2048, 0}}};
  report.moves = {{{"a", PartitionIndex(0)},
                   MoveReason::decommission,
                   {kTwo},
                   {kOne},
                   "",
                   "",
                   2048,
                   512,
                   true}};
  return report;
}

TEST(BalanceReportText, ShowsTheStatus) {
  EXPECT_EQ(report_text(decommission_status()),
            R"(The balancer is working (mode manual, controller 1).
Left: 1 move (1 running), 1.5 KiB to copy, about 2 s.
Throttle: 1.0 KiB/s for each broker.

BROKER  STATE           REPLICAS  LEADERS  SIZE            TRAFFIC
1                       0 -> 1    0 -> 1   0 B -> 2.0 KiB  0 B/s
2       decommissioned  1 -> 0    1 -> 0   2.0 KiB -> 0 B  0 B/s

PARTITION  REASON        FROM  TO  SIZE     PROGRESS
a-0        decommission  2     1   2.0 KiB  25%

Broker 2 is decommissioned and still holds 1 replica.
  To undo: quokka decommission --broker 2 --undo --execute
)");
}

TEST(BalanceReportText, ADryRunNeverAllowsToSwitchOff) {
  BalanceReport report = decommission_status();
  report.brokers[1].may_stop = true;
  EXPECT_THAT(report_text(report), HasSubstr("may be switched off"));
  report.is_dry_run = true;
  EXPECT_THAT(report_text(report), Not(HasSubstr("may be switched off")));
}

TEST(BalanceReportText, ShortensLongListsButKeepsStalledMoves) {
  BalanceReport report = decommission_status();
  report.moves.resize(30, MoveReport(report.moves[0]));
  report.moves.back().stall = "Broker 1 is offline.";
  report.progress.moves_left = 50;
  for (int i = 0; i < 10; ++i)
    report.blocked.push_back(
        {{"b", PartitionIndex(i)}, MoveReason::repair, Obstacle::no_space, "Add a disk."});
  const std::string text = report_text(report);
  EXPECT_THAT(text, HasSubstr("stalled: Broker 1 is offline."));
  EXPECT_THAT(text, HasSubstr("... and 30 more."));
  EXPECT_THAT(text, HasSubstr("Blocked by no-space: 10 partitions (reason: repair)\n  b-0, "));
  EXPECT_THAT(text, HasSubstr("b-7 and 2 others\n    Add a disk.\n"));
}

TEST(BalanceReportText, EscapesControlCharacters) {
  BalanceReport report = decommission_status();
  report.notes = {"\x1b[2J"};
  report.brokers[0].rack = report.moves[0].stall = report.moves[0].to_dir = "\x1b[2J";
  report.blocked = {{{"\x1b", PartitionIndex(0)}, MoveReason::rack, Obstacle::no_space, "\x1b"}};
  EXPECT_THAT(report_text(report), Not(HasSubstr("\x1b")));
  EXPECT_THAT(ProgressDisplay(0).on_report(report, {}), Not(HasSubstr("\x1b")));
}

TEST(BalanceProgressDisplay, PrintsFewLinesAndKeepsItsProgressAfterAFailover) {
  ProgressDisplay display(0);
  BalanceReport report = decommission_status();
  report.progress = {.moves_left = 4, .bytes_left = 4000, .moves_done = 9, .bytes_done = 9000};
  EXPECT_THAT(display.on_report(report, {}), HasSubstr("0% done"));
  report.progress = {.moves_left = 1, .bytes_left = 1000};
  EXPECT_EQ(display.on_report(report, MonoTime() + Duration::seconds(1)), "");
  EXPECT_EQ(display.on_report(report, MonoTime() + ProgressDisplay::kLineInterval),
            "75% done. Left: 1 move, 1000 B to copy.\n");
}

TEST(BalanceProgressDisplay, TheBarFitsTheTerminal) {
  EXPECT_EQ(ProgressDisplay(23).on_report(decommission_status(), {}),
            "\r\x1b[K[----------] 0% 1 move");
}

}  // namespace
}  // namespace quokka::report_text_test
