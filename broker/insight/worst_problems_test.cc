#include "broker/insight/worst_problems.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quokka {

TEST(WorstProblems, ManyErrorsDoNotHideARestore) {
  Problems all;
  const auto add = [&](const char* kind, Severity severity, int count) {
    for (int i = 0; i < count; ++i) all.push_back({kind, severity, std::to_string(i), {}, "", ""});
  };
  add("offline", Severity::error, 2000);
  add("restore-unconfirmed", Severity::warning, 1);
  add("restore-would-delete", Severity::warning, 600);
  add("reassigning", Severity::notice, 1);
  const Problems kept = the_worst_of(all);
  EXPECT_EQ(kept.size(), 1000u);
  EXPECT_TRUE(std::ranges::is_sorted(kept, {}, &Problem::severity));
  EXPECT_EQ(std::ranges::count(kept, "offline", &Problem::kind), 499);
  EXPECT_EQ(std::ranges::count(kept, "restore-unconfirmed", &Problem::kind), 1);
  EXPECT_EQ(std::ranges::count(kept, "restore-would-delete", &Problem::kind), 500);
}

}  // namespace quokka
