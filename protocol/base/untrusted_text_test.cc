#include "protocol/base/untrusted_text.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <set>
#include <string>
#include <vector>

#include "protocol/base/audit_log.h"
#include "protocol/base/testing/log_capture.h"
#include "protocol/base/text_encoding.h"

namespace quokka {
namespace {

std::string utf8_of(uint32_t code_point) {
  std::string text;
  append_utf8(text, code_point);
  return text;
}

TEST(UntrustedText, OrdinaryNamesStayAsTheyAre) {
  for (const char* each : {"", "billing-1", "CN=a\\, b", "caf\u00e9 \u6ce8\u6587 \U0001f998"}) {
    EXPECT_EQ(escape_controls(each), each);
    EXPECT_EQ(unambiguous_utf8(each), each);
  }
}

TEST(UntrustedText, TerminalsGetNoControlCharacters) {
  EXPECT_EQ(escape_controls(std::string("a\r\n\x1b[2J\x7f\0", 9)), "a\\x0d\\x0a\\x1b[2J\\x7f\\x00");
  EXPECT_EQ(escape_controls("caf\xe9 \xe2\x82"), "caf\\xe9 \\xe2\\x82");
  EXPECT_EQ(escape_controls(utf8_of(0x9b) + utf8_of(0x2028) + utf8_of(0x202e) + utf8_of(0x2066)),
            "\\xc2\\x9b\\xe2\\x80\\xa8\\xe2\\x80\\xae\\xe2\\x81\\xa6");
}

TEST(UntrustedText, LogLinesAreUtf8WithoutControlCharacters) {
  const LogCapture capture;
  const std::string client = "caf\xe9\t" + utf8_of(0x85) + "\n";
  log_warn("client {}", client);
  log_audit(LogLevel::info, client);
  EXPECT_EQ(capture.lines(),
            (std::vector<std::string>{"WARN [base] client caf\\xe9\t\\xc2\\x85\\n",
                                      "INFO [authorizer] caf\\xe9\t\\xc2\\x85\\n"}));
}

TEST(UntrustedText, DifferentNamesStayDifferentInUtf8) {
  const std::string replacement = utf8_of(0xfffd);
  EXPECT_EQ(unambiguous_utf8("caf\xe9"), "caf" + replacement + "E9");
  const std::vector<std::string> pieces{"",     "\xe9", "\xe8", "\xef", "\xbf",
                                        "\xbd", "\r",   "E9",   "0D",   replacement};
  std::set<std::string> names, encoded;
  for (const std::string& first : pieces)
    for (const std::string& second : pieces)
      for (const std::string& third : pieces)
        names.insert(std::string(first).append(second).append(third));
  for (const std::string& each : names) {
    const std::string text = unambiguous_utf8(each);
    EXPECT_EQ(readable_utf8(text), text);
    encoded.insert(text);
  }
  EXPECT_EQ(encoded.size(), names.size());
}

TEST(UntrustedText, BashReadsAQuotedNameAsThatName) {
  EXPECT_EQ(shell_quoted("User:a b"), "'User:a b'");
  std::string all_bytes;
  for (int byte = 1; byte < 256; ++byte) all_bytes += static_cast<char>(byte);
  std::string script = "printf '<%s>'", expected;
  for (const std::string& each :
       std::vector<std::string>{"", "a'; echo b; '", "$(echo a) `echo b` *", "a\\", "\xe9",
                                utf8_of(0xfffd), all_bytes}) {
    const std::string word = shell_quoted(each);
    EXPECT_EQ(escape_controls(unambiguous_utf8(word)), word);
    script += " " + word;
    expected += "<" + each + ">";
  }
  // NOLINTNEXTLINE(cert-env33-c): the shell is the judge of this test.
  FILE* const bash = ::popen(("bash <<'END'\n" + script + "\nEND\n").c_str(), "r");
  ASSERT_NE(bash, nullptr);
  std::string printed(4096, '\0');
  printed.resize(std::fread(printed.data(), 1, printed.size(), bash));
  EXPECT_EQ(::pclose(bash), 0);
  EXPECT_EQ(printed, expected);
}

}  // namespace
}  // namespace quokka
