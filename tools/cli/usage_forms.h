// The help of a tool in the forms that programs read. `make install` writes man pages and
// completions from them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "tools/cli/options.h"

namespace quokka {

// What a tool prints for `--help FORM`. nullopt if there is no such form.
//   options  each option on a line, with what it does
//   man      a man page
//   bash     the body of a branch that sets `flags` and `options`, as completion_for_bash needs it
//   zsh      the arguments of zsh's _arguments
std::optional<std::string> usage_in_form(const ToolUsage& usage, std::string_view form);

}  // namespace quokka
