#include "protocol/base/shared_vector.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

namespace quokka::shared_vector_test {
namespace {

TEST(SharedVector, CopiesKeepTheirElementsWhileTheOriginalChanges) {
  std::mt19937 random(1);
  SharedVector<int> shared;
  std::vector<int> plain;
  std::vector<std::pair<SharedVector<int>, std::vector<int>>> copies;
  for (int step = 0; step < 300; ++step) {
    if (plain.empty() || random() % 2 == 0) {
      shared.push_back(step);
      plain.push_back(step);
    } else {
      const size_t index = random() % plain.size();
      shared.edit(index) = plain[index] = step;
    }
    if (random() % 3 == 0) copies.emplace_back(shared, plain);
  }
  for (const auto& [copy, expected] : copies) {
    ASSERT_EQ(copy.size(), expected.size());
    EXPECT_TRUE(std::ranges::equal(copy, expected));
    EXPECT_EQ(copy.back(), expected.back());
  }
}

TEST(SharedVector, AChangeCopiesOnlyTheElementsNearIt) {
  const SharedVector<int> original = std::vector<int>(1000);
  SharedVector<int> changed = original;
  changed.edit(500) = 1;
  size_t copied = 0;
  for (size_t i = 0; i < original.size(); ++i) copied += &original[i] != &changed[i] ? 1U : 0U;
  EXPECT_EQ(copied, 8U);
}

}  // namespace
}  // namespace quokka::shared_vector_test
