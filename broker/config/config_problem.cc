#include "broker/config/config_problem.h"

#include <algorithm>

namespace quokka {

std::vector<std::string> keys_in(std::string_view message) {
  constexpr std::string_view kLetters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  std::vector<std::string> words;
  for (size_t begin = message.find_first_of(kLetters); begin != std::string_view::npos;) {
    const size_t end = std::min(message.find_first_not_of(kLetters, begin), message.size());
    std::string_view word = message.substr(begin, end - begin);
    while (word.ends_with('.')) word.remove_suffix(1);
    // This is the only key without a dot that messages use as a key rather than as a plain word.
    if (word == "listeners" || word.contains('.')) words.emplace_back(word);
    begin = message.find_first_of(kLetters, end);
  }
  return words;
}

}  // namespace quokka
