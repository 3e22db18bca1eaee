#include "tools/cli/input_decoder.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

using namespace std::string_view_literals;

// Decodes the input at once and byte by byte, and expects the same from both.
void expect_decoded(std::string_view input, std::string_view expected, const std::string& warning) {
  for (const size_t step : {input.size(), size_t{1}}) {
    std::string text, warnings;
    InputDecoder decoder("in", [&warnings](const std::string& line) { warnings += line; });
    for (size_t at = 0; at < input.size(); at += step)
      ASSERT_TRUE(decoder.decode(input.substr(at, step), false, text));
    ASSERT_TRUE(decoder.decode("", true, text));
    EXPECT_EQ(text, expected);
    EXPECT_EQ(warnings.empty(), warning.empty()) << warnings;
    EXPECT_NE(warnings.find(warning), std::string::npos) << warnings;
  }
}

TEST(InputDecoder, DropsOnlyTheFirstUtf8Mark) {
  expect_decoded("\xef\xbb\xbfk\tv\n\xef\xbb\xbf", "k\tv\n\xef\xbb\xbf", "");
}

TEST(InputDecoder, ConvertsUtf16WithAMark) {
  expect_decoded(std::string_view("\xff\xfe\x1b\0[\0m\0\n\0", 10), "\x1b[m\n", "converted");
  expect_decoded("\xff\xfek\0\xe4\0\r\0\n\0\x3d\xd8\x00\xde"sv, "k\u00e4\r\n\U0001F600",
                 "is converted");
  expect_decoded("\xfe\xff\0k\0\n\0v"sv, "k\nv", "is converted");
}

TEST(InputDecoder, WarnsOfUtf16WithoutAMark) {
  for (const std::string_view input : {"k\0v\0\n\0"sv, "\0k\0v\0\n"sv})
    expect_decoded(input, input, "without a byte order mark");
}

TEST(InputDecoder, LeavesBinaryInputAlone) {
  for (const std::string_view input : {"\0\0\0\0\1\xe4\n"sv, "\xef\xbb"sv, "caf\xe9\n"sv})
    expect_decoded(input, input, "");
  for (const std::string_view input : {"\xff\xfe\1\0k\0\n\0"sv, "\xff\xfe\x81\x82\x83\n"sv})
    expect_decoded(input, input, "does not look like UTF-16");
}

TEST(InputDecoder, DoesNotHoldBackACompleteLine) {
  std::string text;
  ASSERT_TRUE(InputDecoder("in", {}).decode("a\n", false, text));
  EXPECT_EQ(text, "a\n");
}

TEST(InputDecoder, NamesThePlaceOfDamagedUtf16) {
  std::string text;
  InputDecoder decoder("in", [](const std::string&) {});
  ASSERT_TRUE(decoder.decode("\xff\xfek\0\n\0"sv, false, text));
  const Status damaged = decoder.decode("\0\xdck\0"sv, false, text);
  ASSERT_FALSE(damaged);
  EXPECT_EQ(damaged.error().message, "in is not valid UTF-16 at byte 6. Save it as UTF-8");
}

}  // namespace
}  // namespace quokka
