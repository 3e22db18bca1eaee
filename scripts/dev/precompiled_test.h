// The Makefile precompiles these headers for the tests.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "protocol/base/testing/manual_loop.h"
#include "scripts/dev/precompiled.h"

namespace quokka::precompiled {

// As in precompiled_templates.h, these functions only instantiate templates.
template <class... T>
void use_comparisons(const T&... values) {
  const auto compare = [](const auto& value) {
    EXPECT_EQ(value, value);
    EXPECT_NE(value, value);
  };
  (compare(values), ...);
}

inline void use_assertions(const std::string& text) {
  use_comparisons(text, std::string_view(), 1, 1L, 1UL, ErrorCode::NONE, Offset(), BrokerId(),
                  std::vector<std::string>(), std::vector<int>(), std::vector<int64_t>());
  EXPECT_EQ(text.size(), 1U) << text << 1 << 1L << 1UL;
  EXPECT_EQ(1L, 1);
  EXPECT_THAT(text, ::testing::HasSubstr("a"));
  EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr(text)));
}

}  // namespace quokka::precompiled
