// Builds the kafka-acls.sh command that advice and log messages suggest for a denied operation.
// PURE.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quokka {

// `resource_option` is "--topic", for example, or "--cluster" with no `resource`.
//
// A client chooses the resource name, and an operator pastes the command into a shell, so the
// command must grant exactly this resource to exactly this principal. If that is impossible, the
// result is a phrase that explains it: kafka-acls.sh treats `*` as a wildcard and trims names, and
// an argument cannot contain a zero byte.
std::string acl_command(std::string_view principal, std::string_view operation,
                        std::string_view resource_option, std::optional<std::string_view> resource);

}  // namespace quokka
