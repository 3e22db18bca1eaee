#include "protocol/security/jaas.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "protocol/base/text_encoding.h"

namespace quokka {
namespace {

// Splits the text into words, quoted strings and punctuation, and skips comments, as Java's
// StreamTokenizer does.
class Tokens {
 public:
  explicit Tokens(std::string_view text) : text_(text) {}

  struct Token {
    enum class Kind { end, word, sign, unfinished } kind = Kind::end;
    std::string text;
    bool is(char sign) const { return kind == Kind::sign && text[0] == sign; }
  };

  Token next() {
    skip_blanks();
    if (at_ >= text_.size()) return {};
    const char first = text_[at_];
    if (first == '"' || first == '\'') return quoted(first);
    if (!is_word(first)) return {Token::Kind::sign, std::string(1, text_[at_++])};
    const size_t begin = at_;
    while (at_ < text_.size() && is_word(text_[at_]) && !begins_comment()) ++at_;
    return {Token::Kind::word, std::string(text_.substr(begin, at_ - begin))};
  }
  size_t place() const { return at_; }

 private:
  static bool is_word(char c) {
    const auto byte = static_cast<unsigned char>(c);
    return std::isalnum(byte) != 0 || byte >= 0x80 || std::string_view("._-$+:/@*,").contains(c);
  }

  // The slashes of an unquoted URL do not begin a comment.
  bool begins_comment() const {
    const std::string_view rest = text_.substr(at_), before = text_.substr(0, at_);
    return rest.starts_with("/*") ||
           (rest.starts_with("//") && !before.ends_with(':') && !before.ends_with(":/"));
  }

  // Called at the character after a backslash. Stops at the last character of the escape sequence.
  std::string unescaped() {
    const auto is_octal = [this](size_t place) {
      return place < text_.size() && text_[place] >= '0' && text_[place] <= '7';
    };
    if (!is_octal(at_)) {
      constexpr std::string_view kLetters = "abfnrtv", kMeant = "\a\b\f\n\r\t\v";
      const size_t which = kLetters.find(text_[at_]);
      return std::string(1, which == std::string_view::npos ? text_[at_] : kMeant[which]);
    }
    int code = text_[at_] - '0';
    for (int digits_left = code <= 3 ? 2 : 1; digits_left > 0 && is_octal(at_ + 1); --digits_left)
      code = code * 8 + (text_[++at_] - '0');
    std::string character;
    append_utf8(character, static_cast<uint32_t>(code));
    return character;
  }

  void skip_blanks() {
    while (at_ < text_.size()) {
      const std::string_view rest = text_.substr(at_);
      if (static_cast<unsigned char>(rest[0]) <= ' ') {
        ++at_;
      } else if (rest.starts_with("//")) {
        at_ = std::min(text_.find('\n', at_), text_.size());
      } else if (rest.starts_with("/*")) {
        const size_t end = text_.find("*/", at_ + 2);
        at_ = end == std::string_view::npos ? text_.size() : end + 2;
      } else {
        return;
      }
    }
  }

  Token quoted(char quote) {
    std::string value;
    for (++at_; at_ < text_.size(); ++at_) {
      const char c = text_[at_];
      if (c == quote) {
        ++at_;
        return {Token::Kind::word, std::move(value)};
      }
      if (c != '\\' || at_ + 1 == text_.size()) {
        value += c;
        continue;
      }
      ++at_;
      value += unescaped();
    }
    return {Token::Kind::unfinished, {}};
  }

  const std::string_view text_;
  size_t at_ = 0;
};

Error mistake(const Tokens& tokens, std::string_view what) {
  return invalid_config("the JAAS configuration cannot be read: " + std::string(what) +
                        " at character " + std::to_string(tokens.place()) +
                        ". It has the form: <module class> required option=\"value\" ... ;");
}

constexpr std::array<std::string_view, 4> kFlags = {"required", "requisite", "sufficient",
                                                    "optional"};

bool is_flag(std::string text) {
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  for (const std::string_view flag : kFlags)
    if (flag == text) return true;
  return false;
}

// Parses a login module and its options, up to the semicolon. `module` is the entry's first token.
Result<JaasEntry> parse_entry(Tokens& tokens, const Tokens::Token& module) {
  using Kind = Tokens::Token::Kind;
  JaasEntry entry;
  if (module.kind != Kind::word) return mistake(tokens, "the class of the login module is missing");
  entry.module = module.text;
  if (const Tokens::Token flag = tokens.next(); flag.kind != Kind::word || !is_flag(flag.text))
    return mistake(tokens, "'required' is missing");
  while (true) {
    const Tokens::Token name = tokens.next();
    if (name.is(';')) return entry;
    if (name.kind == Kind::end) return mistake(tokens, "the semicolon at the end is missing");
    if (name.kind != Kind::word) return mistake(tokens, "the name of an option is missing");
    // A stray quotation mark turns the rest of a password into a name, so names are not shown.
    if (!tokens.next().is('=')) return mistake(tokens, "there is no = after the name of an option");
    const Tokens::Token value = tokens.next();
    if (value.kind == Kind::unfinished)
      return mistake(tokens, "the quotation mark after the value of an option is missing");
    if (value.kind != Kind::word)
      return mistake(tokens,
                     "the value of an option is missing; values with special characters stand in "
                     "quotation marks");
    entry.options[name.text] = value.text;
  }
}

}  // namespace

std::optional<std::string> JaasEntry::option(std::string_view name) const {
  const auto found = options.find(name);
  return found == options.end() ? std::nullopt : std::optional(found->second);
}

Result<JaasEntry> parse_jaas(std::string_view text) {
  Tokens tokens(text);
  Result<JaasEntry> entry = parse_entry(tokens, tokens.next());
  if (entry && tokens.next().kind != Tokens::Token::Kind::end)
    return mistake(tokens, "there is text behind the semicolon; one login module is allowed");
  return entry;
}

std::optional<LoginModule> JaasEntry::built_in_module() const {
  if (module == "org.apache.kafka.common.security.plain.PlainLoginModule")
    return LoginModule::plain;
  if (module == "org.apache.kafka.common.security.scram.ScramLoginModule")
    return LoginModule::scram;
  if (module == "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule")
    return LoginModule::oauthbearer;
  if (module == "com.sun.security.auth.module.Krb5LoginModule" ||
      module == "com.ibm.security.auth.module.Krb5LoginModule")
    return LoginModule::kerberos;
  return std::nullopt;
}

std::string text_of(const JaasEntry& entry) {
  std::string text = entry.module + " required";
  for (const auto& [name, value] : entry.options) {
    text += " " + name + "=\"";
    for (const char c : value) {
      if (c == '"' || c == '\\') text += '\\';
      text += c;
    }
    text += '"';
  }
  return text + ";";
}

Result<JaasSections> parse_jaas_file(std::string_view text) {
  using Kind = Tokens::Token::Kind;
  Tokens tokens(text);
  JaasSections found;
  while (true) {
    const Tokens::Token name = tokens.next();
    if (name.kind == Kind::end) return found;
    if (name.kind != Kind::word || !tokens.next().is('{'))
      return mistake(tokens, "a section does not begin with its name and {");
    for (Tokens::Token next = tokens.next(); !next.is('}'); next = tokens.next()) {
      Result<JaasEntry> entry = parse_entry(tokens, next);
      if (!entry) return entry.error();
      found[std::string(name.text)].push_back(*std::move(entry));
    }
    if (!tokens.next().is(';'))
      return mistake(tokens, "the semicolon after section " + name.text + " is missing");
  }
}

}  // namespace quokka
