#include "tools/bench/acceptance_ledger.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

TEST(AcceptanceLedger, FindsSkippedAndRepeatedRecordsInAnyOrder) {
  AcceptanceLedger ledger(Offset(10));
  const auto add = [&](int64_t first, int64_t end) {
    return ledger.add(Offset(first), Offset(end)).ok();
  };
  EXPECT_TRUE(add(20, 30));
  EXPECT_TRUE(add(10, 15));
  EXPECT_FALSE(add(14, 16));
  EXPECT_FALSE(add(15, 21));
  EXPECT_FALSE(add(29, 31));
  EXPECT_FALSE(ledger.check_complete(Offset(15)).ok());
  EXPECT_EQ(ledger.check_complete(Offset(30)).error().message,
            "the record at offset 15 was skipped");
  EXPECT_TRUE(add(15, 20));
  EXPECT_TRUE(ledger.check_complete(Offset(30)).ok());
}

}  // namespace
}  // namespace quokka
