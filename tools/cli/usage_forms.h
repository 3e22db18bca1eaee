// Formats the help of a tool for other programs. `make install` generates man pages and shell
// completions from it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "tools/cli/options.h"

namespace quokka {

// Returns the output of `--help FORM`, or nullopt if the form is unknown. The forms are:
//   options  one line for each option, with its description
//   man      a man page
//   bash     the body of a branch that sets `flags` and `options`, as completion_for_bash needs it
//   zsh      the arguments of zsh's _arguments
std::optional<std::string> usage_in_form(const ToolUsage& usage, std::string_view form);

}  // namespace quokka
