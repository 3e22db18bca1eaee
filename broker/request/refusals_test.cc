#include "broker/request/refusals.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

TEST(Refusals, WhatIsRepeatedCountsAsOne) {
  ManualLoop clock;
  Refusals refusals(clock);
  const Refusal denied{"10.0.0.7", "User:alice", "", "It was denied.", ""};
  refusals.note(denied);
  const WallTime first = clock.wall_now();
  clock.advance(Duration::seconds(5));
  refusals.note(denied);
  const std::vector<Refusals::Noted> all = refusals.all();
  ASSERT_EQ(all.size(), 1u);
  EXPECT_EQ(all[0].times, 2u);
  EXPECT_EQ(all[0].first, first);
  EXPECT_EQ(all[0].last.ms, first.ms + 5000);
}

TEST(Refusals, TheOldestAreForgotten) {
  ManualLoop clock;
  Refusals refusals(clock);
  const auto refuse = [&](size_t number) {
    clock.advance(Duration::seconds(1));
    refusals.note({std::to_string(number), "", "", "", ""});
  };
  for (size_t i = 0; i < Refusals::kKeptMax; ++i) refuse(i);
  refuse(0);
  refuse(Refusals::kKeptMax);
  const std::vector<Refusals::Noted> all = refusals.all();
  EXPECT_EQ(all.size(), Refusals::kKeptMax);
  const auto knows = [&](const std::string& address) {
    return std::any_of(all.begin(), all.end(), [&](const Refusals::Noted& each) {
      return each.refusal.address == address;
    });
  };
  EXPECT_TRUE(knows("0")) << "it was refused again";
  EXPECT_FALSE(knows("1"));
}

}  // namespace
}  // namespace quokka
