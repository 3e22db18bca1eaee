#include "protocol/base/per_loop.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

#include "protocol/base/current.h"

namespace quokka::per_loop_test {
namespace {

template <class Body>
void on_loops(size_t count, Body body) {
  std::vector<std::jthread> threads;
  for (size_t slot = 0; slot <= count; ++slot) {
    threads.emplace_back([slot, &body] {
      loop_slot = slot;
      body();
    });
  }
}

TEST(PerLoop, EachSlotHasItsOwnValue) {
  const PerLoop<std::atomic<size_t>> values;
  on_loops(kLoopSlots, [&] { values.local() += loop_slot; });
  size_t expected = 0;
  values.for_each([&](const std::atomic<size_t>& value) { EXPECT_EQ(value, expected++); });
  EXPECT_EQ(expected, kLoopSlots + 1);
}

TEST(PerLoop, AReaderNeverSeesHalfOfAWrite) {
  ReadMostlyMutex mutex;
  int first = 0, second = 0;
  on_loops(3, [&] {
    for (int i = 0; i < 2000; ++i) {
      if (i % 10 == 0) {
        const MutexLock lock(mutex);
        ++first;
        std::this_thread::yield();
        ++second;
      }
      const ReadLock lock(mutex);
      ASSERT_EQ(first, second);
    }
  });
  EXPECT_EQ(first, 800);
}

TEST(PerLoop, EveryLoopSeesTheCurrentValueAndReleasesTheOldOne) {
  Current<int> current(std::make_shared<const int>(1));
  const std::weak_ptr<const int> old = current.get();
  on_loops(3, [&] { EXPECT_EQ(*current.get(), 1); });
  current.set(std::make_shared<const int>(2));
  EXPECT_TRUE(old.expired());
  on_loops(3, [&] { EXPECT_EQ(*current.get(), 2); });
}

}  // namespace
}  // namespace quokka::per_loop_test
