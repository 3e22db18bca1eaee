#include "coord/causes/acl_command.h"

#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

// Advice is truncated to the size of a protocol string, which must not happen inside quotes.
constexpr size_t kQuotedNameBytesMax = 1000;

bool is_taken_literally(std::string_view word) {
  // Apache Kafka's tool trims all bytes up to and including the space, like Java's String.trim().
  const auto is_trimmed = [](char each) { return static_cast<unsigned char>(each) <= ' '; };
  return !word.empty() && word.size() <= kQuotedNameBytesMax && word != "*" &&
         !is_trimmed(word.front()) && !is_trimmed(word.back()) && !word.contains('\0');
}

}  // namespace

std::string acl_command(std::string_view principal, std::string_view operation,
                        std::string_view resource_option,
                        std::optional<std::string_view> resource) {
  if (principal == "User:*" || !is_taken_literally(principal) ||
      (resource && !is_taken_literally(*resource)))
    return "(no command is shown, because it could grant access under another name)";
  std::string command = "kafka-acls.sh --add --allow-principal " + shell_quoted(principal);
  command.append(" --operation ").append(operation).append(" ").append(resource_option);
  return resource ? command + " " + shell_quoted(*resource) : command;
}

}  // namespace quokka
