// Tests waiting for several results, some of which may never arrive.
#include "broker/request/gathering.h"

#include <gtest/gtest.h>

#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

// A Gathering that waits at most 100 ms for two results.
struct Gathered {
  explicit Gathered(ManualLoop& loop) {
    const auto gathering = Gathering::begin(loop, [this] { ++times_done; });
    gathering->end_within(Duration::millis(100));
    const auto add = [this](int answer) { sum += answer; };
    first = gathering->expect<int>(add);
    second = gathering->expect<int>(add);
    gathering->all_are_asked();
  }

  int sum = 0, times_done = 0;
  Function<void(int)> first, second;
};

TEST(Gathering, EndsWithTheLastAnswer) {
  ManualLoop loop;
  Gathered answers(loop);
  answers.first(1);
  loop.run_ready();
  EXPECT_EQ(answers.times_done, 0);
  answers.second(2);
  loop.run_ready();
  EXPECT_EQ(answers.sum, 3);
  EXPECT_EQ(answers.times_done, 1);
  EXPECT_FALSE(loop.has_timer());
}

TEST(Gathering, EndsInTimeWithoutAnswersThatAreMissing) {
  ManualLoop loop;
  Gathered answers(loop);
  answers.first(1);
  loop.advance(Duration::millis(100));
  EXPECT_EQ(answers.times_done, 1);
  answers.second(2);
  loop.run_ready();
  EXPECT_EQ(answers.sum, 1);
  EXPECT_EQ(answers.times_done, 1);
}

}  // namespace
}  // namespace quokka
