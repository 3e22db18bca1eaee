// Suggests the key that a user meant to type. PURE.
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/nearest_name.h"

namespace quokka {

// Returns the element of `known` that is most like `typed`, or "" if none is similar. A key in
// capital letters or with underscores, like an environment variable, also finds its usual form.
template <class Names>
std::string_view nearest_spelling(std::string_view typed, const Names& known) {
  std::string usual(typed);
  for (char& c : usual)
    c = c == '_' ? '.' : c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  NearestName as_typed(typed), as_usual(usual);
  for (const auto& name : known) {
    as_typed.look_at(name);
    as_usual.look_at(name);
  }
  return as_usual.found().empty() ? as_typed.found() : as_usual.found();
}

// Returns "; did you mean x?" for the end of a message, or "" if no known name is similar.
template <class Names>
std::string did_you_mean(std::string_view typed, const Names& known) {
  const std::string_view nearest = nearest_spelling(typed, known);
  return nearest.empty() ? "" : "; did you mean " + std::string(nearest) + "?";
}

}  // namespace quokka
