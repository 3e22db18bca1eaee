// quokka stray: describes, copies or removes the records that a broker has set aside.
#include <fmt/core.h>

#include <filesystem>
#include <iostream>

#include "protocol/base/topic_name.h"
#include "protocol/base/unit_text.h"
#include "tools/cli/client_tool.h"
#include "tools/cli/interruption.h"
#include "tools/commands/stray/stray_copy.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace stray_tool {
namespace {

ToolUsage usage() {
  return {"stray",
          "Describes a -stray directory, copies its records into a topic, or removes it. Run it on "
          "the broker's machine. The broker may be running.",
          {{"directory", Argument::TEXT, "REQUIRED: The directory, as `quokka explain` lists it."},
           {"copy-to", Argument::TEXT,
            "Append the records to this existing topic, with their keys, headers and timestamps."},
           {"bootstrap-server", Argument::TEXT,
            "With --copy-to: the brokers to connect to, as a comma-separated list of host:port."},
           command_config_option(),
           {"partition", Argument::INTEGER,
            "The partition to copy to. Default: the number of the directory's partition."},
           {"from-offset", Argument::LONG, "Copy only the records from this offset on."},
           {"include-undecided", Argument::NONE,
            "Also copy the records of transactions whose commit or abort is not in the directory."},
           {"force", Argument::NONE, "Copy although the plan warns of the topic's configs."},
           {"remove", Argument::NONE, "Delete the directory."},
           {"execute", Argument::NONE, "Copy or remove. Without it, only the plan is printed."}}};
}

std::optional<std::string> mistake_in(const Options& options) {
  if (!options.has("directory")) return "--directory is required";
  if (auto conflict = options.conflict("remove", {"copy-to"})) return conflict;
  for (const std::string name : {"partition", "from-offset", "include-undecided", "force"})
    if (options.has(name) && !options.has("copy-to")) return "--" + name + " needs --copy-to";
  for (const std::string name : {"partition", "from-offset"})
    if (options.number(name).value_or(0) < 0) return "--" + name + " must not be negative";
  if (options.has("copy-to") && !options.has("bootstrap-server"))
    return "--copy-to needs --bootstrap-server";
  if (is_internal_topic(options.text_or("copy-to", "")))
    return "--copy-to must not name an internal topic";
  if (options.has("execute") && !options.has("copy-to") && !options.has("remove"))
    return "--execute needs --copy-to or --remove";
  return std::nullopt;
}

std::string count_text(const StrayRecordCount& count) {
  if (count.records == 0) return "0";
  return fmt::format("{}, at offsets {} to {}", count.records, count.first.value, count.last.value);
}

Result<StrayLog> scan_and_print(const StrayDirectory& directory, Offset from) {
  const StrayNote& note = directory.note;
  std::cout << "Directory: " << directory.path << "\nPartition: " << directory.partition.str()
            << "\nReason:    " << describe(note.reason) << "\n";
  if (note.time.ms > 0) std::cout << "Set aside: " << time_text(note.time) << "\n";
  std::cout << std::flush;
  Result<StrayLog> log = StrayLog::scan(directory, from);
  if (log) {
    const StrayLog::Summary& summary = log->summary();
    std::cout << "Records:   " << count_text(summary.committed) << "\n";
    if (summary.aborted.records > 0)
      std::cout << "Aborted:   " << count_text(summary.aborted) << ". They are never copied.\n";
    if (summary.undecided.records > 0)
      std::cout << "Undecided: " << count_text(summary.undecided)
                << ". Their transactions may have been aborted, so only --include-undecided copies "
                   "them.\n";
    if (log->selected(true).records == 0) return log;
  }
  std::cout << (may_be_only_copy(note.reason)
                    ? "This may be the only copy of acknowledged records.\n"
                    : "These records belong to a deleted topic, and may exist nowhere else.\n");
  return log;
}

bool should_execute(const Options& options) {
  if (!options.has("execute")) std::cout << "Nothing was changed. Add --execute to do this.\n";
  std::cout << std::flush;
  return options.has("execute");
}

Status copy_records(const Options& options, const StrayDirectory& directory,
                    BlockingClient& client) {
  const int64_t index = options.number("partition").value_or(directory.partition.partition.value);
  const TopicPartition partition{*options.text("copy-to"),
                                 PartitionIndex(static_cast<int32_t>(index))};
  const Result<StrayTarget> target = describe_stray_target(client, partition);
  if (!target) return target.error();
  const Result<StrayLog> log =
      scan_and_print(directory, Offset(options.number("from-offset").value_or(0)));
  if (!log) return log.error();
  const bool includes_undecided = options.has("include-undecided");
  const StrayRecordCount count = log->selected(includes_undecided);
  if (count.records == 0) {
    if (log->summary().undecided.records > 0)
      return invalid_request("Nothing can be copied without --include-undecided.");
    std::cout << "\nThere are no records to copy.\n";
    return {};
  }
  std::cout << fmt::format(
      "\nPlan: append {} records to {}, at new offsets. Records that it already has will appear "
      "twice.\n",
      count.records, partition.str());
  const auto warnings = stray_copy_warnings(*target, count, client.wall_now());
  for (const std::string& warning : warnings) std::cout << "WARNING: " << warning << "\n";
  if (!should_execute(options)) return {};
  // After a successful copy, an operator or a script will remove the directory.
  if (!warnings.empty() && !options.has("force"))
    return invalid_request(
        "Nothing was copied because of the warnings. Change the topic's configs, choose another "
        "topic, or add --force.");
  catch_interruptions();
  if (Status copied = copy_stray_records(client, *log, includes_undecided, *target); !copied)
    return copied;
  std::cout << fmt::format("Copied {} records to {}. The directory stays until you use --remove.\n",
                           count.records, partition.str());
  if (const int64_t left = log->selected(true).records - count.records; left > 0)
    warn(fmt::format("{} undecided records were not copied, and may have been committed.", left));
  return {};
}

Status remove_directory(const Options& options, const StrayDirectory& directory) {
  if (const Result<StrayLog> log = scan_and_print(directory, Offset(0)); !log)
    warn(log.error().message);
  std::cout << "\nPlan: delete the directory and all its records. This cannot be undone.\n";
  if (!should_execute(options)) return {};
  std::error_code failure;
  std::filesystem::remove_all(directory.path, failure);
  if (failure) return invalid_request("Cannot remove " + directory.path + ": " + failure.message());
  std::cout << "Removed " << directory.path << "\n";
  return {};
}

}  // namespace
}  // namespace stray_tool

int stray_records(const std::vector<std::string>& arguments) {
  namespace tool = stray_tool;
  Options options;
  if (const auto code = take_options(tool::usage(), arguments, tool::mistake_in, options))
    return *code;
  const Result<StrayDirectory> directory = open_stray_directory(*options.text("directory"));
  if (!directory) return refuse(directory.error());
  if (options.has("remove")) return exit_code_of(tool::remove_directory(options, *directory));
  if (options.has("copy-to")) {
    const auto copy = [&](const Options&, BlockingClient& client) {
      return tool::copy_records(options, *directory, client);
    };
    return run_client_tool({tool::usage(), tool::mistake_in, copy}, arguments);
  }
  const Result<StrayLog> log = tool::scan_and_print(*directory, Offset(0));
  if (!log) return refuse(log.error());
  std::cout << "\nAdd --copy-to TOPIC --bootstrap-server HOST:PORT, or --remove, to see a plan.\n";
  return 0;
}

}  // namespace quokka
