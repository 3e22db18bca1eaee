// The command lines of quokka remote.
#pragma once

#include "protocol/objects/open_store.h"
#include "tools/cli/options.h"
#include "tools/commands/remote/store_repair.h"
#include "tools/commands/remote/topic_restore.h"

namespace quokka {

enum class RemoteCommand { list, verify, repair, restore, recall };

ToolUsage remote_usage(RemoteCommand command);
std::optional<std::string> remote_mistake(RemoteCommand command, const Options& options);

// These take options in which remote_mistake has found nothing.
TopicSelection topic_selection(const Options& options);
std::optional<Duration> wait_timeout(const Options& options);
RepairOrder repair_order(const Options& options);
RestoreOrder restore_order(const Options& options);

// Reads the quokka.remote.storage.* keys of the file that an option names, and resolves their
// config providers. The other keys may refer to secrets that only the broker can read.
Result<StoreConfigs> store_configs(const Options& options, const std::string& file_option);

}  // namespace quokka
