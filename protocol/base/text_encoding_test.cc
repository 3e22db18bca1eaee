#include "protocol/base/text_encoding.h"

#include <gtest/gtest.h>

namespace quokka {
namespace {

using namespace std::string_view_literals;

std::string read(std::string_view bytes) {
  Result<std::string> text = utf8_of_file(bytes);
  return text ? *text : "error: " + text.error().message;
}

TEST(TextEncodingTest, ReadsWhatEditorsSave) {
  EXPECT_EQ(read(""), "");
  EXPECT_EQ(read("a=\xc3\xa9 \xf0\x9f\x98\x80"), "a=\xc3\xa9 \xf0\x9f\x98\x80");
  EXPECT_EQ(read("\xef\xbb\xbf"
                 "a=1"),
            "a=1");
  EXPECT_EQ(read("\xff\xfe"
                 "a\0=\0\xe9\0\x3d\xd8\x00\xde"sv),
            "a=\xc3\xa9\xf0\x9f\x98\x80");
  EXPECT_EQ(read("\xfe\xff\0a\0=\x20\xac"sv), "a=\xe2\x82\xac");
  EXPECT_EQ(read("rack=Z\xfcrich"), "rack=Z\xc3\xbcrich") << "ISO-8859-1";
}

TEST(TextEncodingTest, CountsAndHashesUtf16UnitsAsJavaDoes) {
  EXPECT_EQ(utf16_length("a\xc3\xa9\xf0\x9f\x98\x80"), 4u);
  EXPECT_EQ(java_hash("hello"), 99162322);
  EXPECT_EQ(java_hash("\xf0\x9f\x98\x80"), 0xd83d * 31 + 0xde00);
  EXPECT_EQ(java_hash("\xe2\x82"), 0xe2 * 31 + 0x82) << "a truncated character counts as its bytes";
}

TEST(TextEncodingTest, OnlyUtf8IsTakenForUtf8) {
  for (std::string_view other :
       {"\xc0\x80"sv, "\xe0\x9f\xbf"sv, "\xed\xa0\x80"sv, "\xf4\x90\x80\x80"sv, "\xf5\x80\x80\x80"sv, "\xe2\x82"sv, "\x80"sv})
    EXPECT_EQ(read(other).size(), 2 * other.size()) << "each byte is a character of its own";
}

TEST(TextEncodingTest, BytesThatAreNoTextBecomeReadable) {
  EXPECT_EQ(readable_utf8("a\xc3\xa4\xff\xe2\x82z"), "a\xc3\xa4\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbdz");
}

TEST(TextEncodingTest, NamesWhatItCannotRead) {
  EXPECT_EQ(read("\xff\xfe\0\0a\0\0\0"sv), "error: the file is in UTF-32: save it as UTF-8");
  EXPECT_EQ(read("\xff\xfe"
                 "a"),
            "error: the file begins like UTF-16, and is damaged: save it as UTF-8");
  EXPECT_EQ(read("\xff\xfe\x00\xd8"sv).substr(0, 6), "error:") << "half a pair";
  EXPECT_NE(read("a\0=\0001\0"sv).find("UTF-16 without a byte order mark"), std::string::npos);
  EXPECT_NE(read("\0\0\0\0\0\0"sv).find("zero bytes"), std::string::npos);
}

}  // namespace
}  // namespace quokka
