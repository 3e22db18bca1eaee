#include "tools/commands/topic_error.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

namespace quokka {
namespace {

TEST(TopicError, TheMessageAndTheExceptionArePrintedOnce) {
  const Error exists{ErrorCode::TOPIC_ALREADY_EXISTS, "Topic 'a' already exists."};
  const std::string line = "Error while executing topic command : Topic 'a' already exists.";
  const std::string names =
      "TOPIC_ALREADY_EXISTS, org.apache.kafka.common.errors.TopicExistsException";
  const TopicErrorText merged = topic_error_text(exists, ErrorReader::one_stream);
  EXPECT_EQ(merged.out + merged.error, line + " (" + names + ")\n");
  const TopicErrorText apart = topic_error_text(exists, ErrorReader::both_streams);
  EXPECT_EQ(apart.out, line + "\n");
  EXPECT_EQ(apart.error, "ERROR " + names + ": see standard output\n");
  EXPECT_EQ(topic_error_text(exists, ErrorReader::standard_error).error,
            "ERROR " + names + ": Topic 'a' already exists.\n");
}

TEST(TopicError, TheStreamsShowWhoReadsThem) {
  std::array<int, 2> first{}, second{};
  ASSERT_EQ(::pipe(first.data()), 0);
  ASSERT_EQ(::pipe(second.data()), 0);
  const int discarded = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  EXPECT_EQ(error_reader_of(first[1], first[1]), ErrorReader::one_stream);
  EXPECT_EQ(error_reader_of(first[1], second[1]), ErrorReader::both_streams);
  EXPECT_EQ(error_reader_of(discarded, second[1]), ErrorReader::standard_error);
  for (const int fd : {first[0], first[1], second[0], second[1], discarded}) ::close(fd);
}

}  // namespace
}  // namespace quokka
