#include "protocol/base/secret_text.h"

#include <algorithm>
#include <cctype>

namespace quokka {
namespace {

constexpr std::string_view kKeyCharacters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
constexpr std::string_view kSecretKeyParts[] = {"password",     "secret",       "jaas.config",
                                                "keystore.key", "master.key",   "hmac",
                                                "user.info",    "session.token"};

// Returns the position after the `=` of the first secret key in the argument, or the argument's
// size if there is none.
size_t secret_value_begin(std::string_view argument) {
  for (size_t equals = argument.find('='); equals != std::string_view::npos;
       equals = argument.find('=', equals + 1)) {
    const std::string_view before = argument.substr(0, equals);
    if (is_secret_key(before.substr(before.find_last_not_of(kKeyCharacters) + 1)))
      return equals + 1;
  }
  return argument.size();
}

}  // namespace

bool is_secret_key(std::string_view key) {
  std::string lower(key);
  for (char& each : lower) each = static_cast<char>(std::tolower(static_cast<unsigned char>(each)));
  // The JAAS option user_<name> holds the password of that user.
  return key.starts_with("user_") ||
         std::ranges::any_of(kSecretKeyParts,
                             [&](std::string_view part) { return lower.contains(part); });
}

std::string without_secret(std::string_view word) {
  // A longer word with no dot, dash or underscore is base64 rather than a key, an option or a file.
  constexpr size_t kUnseparatedMax = 20;
  const std::string_view before_value = word.substr(0, word.find('='));
  if (before_value.size() > kUnseparatedMax &&
      before_value.find_first_of("._-") == std::string_view::npos)
    return "[hidden]";
  const std::string_view key = word.substr(0, word.find_first_not_of(kKeyCharacters));
  if (key.size() < word.size() && is_secret_key(key))
    return std::string(key) + (word[key.size()] == '=' ? "=[hidden]" : "[hidden]");
  const size_t secret = secret_value_begin(word);
  return std::string(word.substr(0, secret)) + (secret < word.size() ? "[hidden]" : "");
}

void hide_secret_arguments(std::span<char* const> arguments) {
  bool follows_hmac = false;
  for (char* const each : arguments) {
    const std::string_view argument = each;
    const size_t begin = follows_hmac ? 0 : secret_value_begin(argument);
    follows_hmac = argument == "--hmac" || argument == "-hmac";
    std::fill(each + begin, each + argument.size(), '*');
  }
}

}  // namespace quokka
