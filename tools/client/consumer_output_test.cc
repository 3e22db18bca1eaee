#include "tools/client/consumer_output.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "tools/cli/interruption.h"

namespace quokka {
namespace {

// Buffers more lines than a pipe can hold.
class ConsumerOutputTest : public ::testing::Test {
 protected:
  static constexpr int64_t kLines = 2000;
  static constexpr size_t kLineBytes = 1000;

  void SetUp() override {
    ASSERT_EQ(::pipe(pipe_.data()), 0);
    ::fcntl(pipe_[0], F_SETFL, O_NONBLOCK);
  }
  void TearDown() override {
    interrupted = 0;
    for (const int fd : pipe_)
      if (fd >= 0) ::close(fd);
  }
  void fill(ConsumerOutput& output) const {
    for (int64_t offset = 0; offset < kLines; ++offset) {
      output.text() += std::string(kLineBytes - 1, 'x') + "\n";
      output.end_record(partition_, Offset(offset));
    }
  }
  void drain() {
    std::array<char, 4096> buffer{};
    for (ssize_t got = 0; (got = ::read(pipe_[0], buffer.data(), buffer.size())) > 0;)
      bytes_read_ += static_cast<size_t>(got);
  }
  size_t committable(const ConsumerOutput& output) const {
    return static_cast<size_t>(output.written({{partition_, Offset(kLines)}}).at(partition_).value);
  }

  const TopicPartition partition_{"t", PartitionIndex(0)};
  std::array<int, 2> pipe_{-1, -1};
  size_t bytes_read_ = 0;
};

TEST_F(ConsumerOutputTest, CallsBackWhileBlockedAndGoesOnAfterwards) {
  bool was_blocked = false;
  ConsumerOutput output(pipe_[1], [&](Duration blocked_for) {
    was_blocked = was_blocked || blocked_for > Duration();
    if (was_blocked) drain();
  });
  fill(output);
  EXPECT_EQ(committable(output), 0u);
  ASSERT_TRUE(output.flush());
  drain();
  EXPECT_TRUE(was_blocked);
  EXPECT_EQ(bytes_read_, kLines * kLineBytes);
  EXPECT_EQ(committable(output), size_t{kLines});
}

TEST_F(ConsumerOutputTest, AfterASignalOnlyTheWrittenRecordsAreCommitted) {
  ConsumerOutput output(pipe_[1], [](Duration) { interrupted = SIGINT; });
  fill(output);
  ASSERT_TRUE(output.flush());
  drain();
  EXPECT_GT(output.unwritten_records(), 0u);
  EXPECT_GT(bytes_read_, 0u);
  EXPECT_EQ(bytes_read_, committable(output) * kLineBytes) << "no record is cut";
}

TEST_F(ConsumerOutputTest, FailsWhenABlockedReaderExits) {
  const auto handler = std::signal(SIGPIPE, SIG_IGN);
  ConsumerOutput output(pipe_[1], [&](Duration blocked_for) {
    if (blocked_for > Duration() && pipe_[0] >= 0) ::close(std::exchange(pipe_[0], -1));
  });
  fill(output);
  EXPECT_FALSE(output.flush());
  EXPECT_LT(committable(output), size_t{kLines});
  std::signal(SIGPIPE, handler);
}

}  // namespace
}  // namespace quokka
