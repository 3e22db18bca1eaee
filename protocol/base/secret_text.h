// Keeps passwords that a person passes to a program out of its messages and out of the process
// list. Secrets are recognized by the name of their key, so mistyped and unknown keys count too.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace quokka {

// True for keys such as ssl.key.password and listener.name.a.plain.sasl.jaas.config.
bool is_secret_key(std::string_view key);

// For messages about a word that was not understood, and that may be a misplaced key=value or one
// line of a PEM key. Returns the word with "[hidden]" in place of what may be a secret.
std::string without_secret(std::string_view word);

// Overwrites the values of secret keys and of --hmac with asterisks. Given the argv of main, this
// removes them from what `ps` shows. The caller has copied the arguments before.
void hide_secret_arguments(std::span<char* const> arguments);

}  // namespace quokka
