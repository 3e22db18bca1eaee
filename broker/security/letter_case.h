// The /L and /U flags of principal mapping rules.
#pragma once

#include <string>

namespace quokka {

enum class LetterCase { as_is, lower, upper };

// Changes every letter of a UTF-8 name, as Java's toLowerCase and toUpperCase do in English.
std::string with_java_case(const std::string& name, LetterCase wanted);
// Changes ASCII letters only. Releases up to 61bf79a did this, and stored ACLs may depend on it.
std::string with_ascii_case(const std::string& name, LetterCase wanted);

using CaseMapping = std::string (*)(const std::string& name, LetterCase wanted);

}  // namespace quokka
