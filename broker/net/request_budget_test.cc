#include "broker/net/request_budget.h"

#include <gtest/gtest.h>

#include <deque>
#include <random>
#include <thread>

namespace quokka::request_budget_test {
namespace {

constexpr int64_t kBytesMax = 1 << 20;

TEST(RequestBudget, TheReservesOfOtherLoopsDoNotLowerTheLimit) {
  const auto budget = std::make_shared<RequestBudget>(kBytesMax);
  for (size_t slot = 1; slot <= kLoopSlots; ++slot) {
    std::jthread([&] {
      loop_slot = slot;
      RequestBudget::Lease lease(budget, true);
      budget->force(lease, 100);
    });
  }
  EXPECT_EQ(budget->used(), 0);
  RequestBudget::Lease all(budget, true), overdraft(budget, true), waiting(budget, true);
  ASSERT_TRUE(budget->take(all, kBytesMax - 1, [] {}));
  EXPECT_FALSE(budget->exhausted());
  ASSERT_TRUE(budget->take(overdraft, 2, [] {}));
  EXPECT_TRUE(budget->exhausted());
  bool is_woken = false;
  EXPECT_FALSE(budget->take(waiting, 1, [&] { is_woken = true; }));
  all = {};
  EXPECT_TRUE(is_woken);
  EXPECT_EQ(budget->used(), 2);
}

TEST(RequestBudget, NoByteIsLostWhileMemoryGetsTightAndAmpleAgain) {
  const auto budget = std::make_shared<RequestBudget>(kBytesMax);
  const auto work = [&](size_t slot) {
    loop_slot = slot;
    std::minstd_rand random(static_cast<uint32_t>(slot));
    std::deque<RequestBudget::Lease> leases;
    for (int i = 0; i < 20'000; ++i) {
      if (random() % 50 == 0) leases.clear();
      budget->force(leases.emplace_back(budget, i % 2 == 0), static_cast<int64_t>(random() % 6000));
      if (i % 7 == 0) (void)leases.back().set_beyond_frame(1000);
    }
  };
  {
    const std::jthread first(work, 1), second(work, 2), third(work, 3);
  }
  EXPECT_EQ(budget->used(), 0);
  EXPECT_EQ(budget->available(), kBytesMax);
  EXPECT_FALSE(budget->exhausted());
}

}  // namespace
}  // namespace quokka::request_budget_test
