// The command line of `quokka link`.
#pragma once

#include <optional>
#include <string>

#include "coord/link/command.h"
#include "protocol/base/time.h"
#include "tools/cli/options.h"

namespace quokka {

struct LinkInvocation {
  std::optional<links::LinkCommand> command{};  // nullopt for `status`
  std::string name;
  bool waits = false;  // until the command is complete
  bool shows_progress = false;
  bool prints_json = false;
  bool lists_partitions = false;
  std::optional<Duration> timeout{};
  std::optional<MonoTime> deadline{};  // It is set when the client starts.
  bool checks = false;
};

ToolUsage link_usage();
// `verb` is the command word. The result lacks the security configs, which come from a file.
Result<LinkInvocation> link_invocation(const std::string& verb, const Options& options);

}  // namespace quokka
