// The kafka-acls.sh command that advice and log lines offer for a denied operation. PURE.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quokka {

// `resource_option` is "--topic", for example, or "--cluster" with no `resource`.
//
// A client chooses the resource name, and an operator pastes the command into a shell. So it grants
// exactly this resource to exactly this principal. If no command can, the result is a phrase that
// says so: kafka-acls.sh takes `*` as a wildcard and trims names, and no argument holds a zero
// byte.
std::string acl_command(std::string_view principal, std::string_view operation,
                        std::string_view resource_option, std::optional<std::string_view> resource);

}  // namespace quokka
