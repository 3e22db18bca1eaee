#include "tools/commands/topic_error.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

namespace quokka {
namespace {

TEST(TopicError, EachDestinationGetsTheMessageOnce) {
  const Error exists{ErrorCode::TOPIC_ALREADY_EXISTS, "Topic 'a' already exists."};
  const std::string line = "Error while executing topic command : Topic 'a' already exists.";
  const std::string names =
      "TOPIC_ALREADY_EXISTS, org.apache.kafka.common.errors.TopicExistsException";
  const TopicErrorText merged = topic_error_text(exists, true);
  EXPECT_EQ(merged.out + merged.error, line + " (" + names + ")\n");
  const TopicErrorText apart = topic_error_text(exists, false);
  EXPECT_EQ(apart.out, line + "\n");
  EXPECT_EQ(apart.error, "ERROR " + names + ": Topic 'a' already exists.\n");
}

TEST(TopicError, TwoPipesAreDifferentDestinations) {
  std::array<int, 2> first{}, second{};
  ASSERT_EQ(::pipe(first.data()), 0);
  ASSERT_EQ(::pipe(second.data()), 0);
  EXPECT_TRUE(have_same_destination(first[1], first[1]));
  EXPECT_FALSE(have_same_destination(first[1], second[1]));
  for (const int fd : {first[0], first[1], second[0], second[1]}) ::close(fd);
}

}  // namespace
}  // namespace quokka
