// preflight: finds out whether Quokka can take over a Kafka cluster, or hand it back, and prints
// the steps. The surveys of this folder gather facts, assess() judges them, and nothing is changed.
#include <filesystem>
#include <iostream>

#include "protocol/base/text_parts.h"
#include "tools/cli/client_settings.h"
#include "tools/commands/preflight/cluster_survey.h"
#include "tools/commands/preflight/file_survey.h"
#include "tools/commands/preflight/recovery_wait.h"
#include "tools/commands/preflight/report.h"
#include "tools/commands/tools.h"

namespace quokka {
namespace preflight_tool {
namespace {

constexpr int64_t kDefaultWaitMs = 1'800'000, kWaitMsMax = 7 * 86'400'000;

ToolUsage usage() {
  return {
      "preflight",
      "Checks whether Quokka can take over a Kafka cluster, or hand it back, and prints the steps. "
      "It examines a running cluster, a broker's file, or both, and changes nothing. The exit "
      "status is 0 if it will work, 1 if it will not, and 2 if not everything could be checked.",
      {{"bootstrap-server", Argument::TEXT,
        "The brokers to connect to, as a comma-separated list of host:port."},
       command_config_option(),
       {"config", Argument::TEXT,
        "The server.properties of a broker on this machine. Its log directories are checked too."},
       {"override", Argument::TEXTS,
        "With --config: a key=value that the broker is started with. It can be repeated."},
       {"user", Argument::TEXT,
        "With --config: the user who will run the broker. The default is the current user, or for "
        "root the owner of each log directory."},
       {"back", Argument::OPTIONAL_TEXT,
        "Check the way back to this release of Kafka, such as 2.8. The default is the release of "
        "the remaining Kafka brokers, or else the cluster's protocol version."},
       {"json", Argument::NONE, "Print the result as JSON."},
       {"wait-for-brokers", Argument::TEXT,
        "Instead of checking, wait until the brokers with these comma-separated ids run and all "
        "replicas are in sync."},
       {"timeout-ms", Argument::LONG,
        "With --wait-for-brokers: how long to wait. The default is 30 minutes."}}};
}

// Empty unless the text is a list of broker ids.
std::vector<BrokerId> broker_ids_in(const std::string& text) {
  std::vector<BrokerId> ids;
  for (const std::string_view word : between_commas(text)) {
    const std::optional<int32_t> id = number_in<int32_t>(word);
    if (!id || *id < 0) return {};
    ids.emplace_back(*id);
  }
  return ids;
}

std::optional<std::string> mistake_in(const Options& options) {
  constexpr std::pair<const char*, const char*> kNeeds[] = {
      {"command-config", "bootstrap-server"},
      {"wait-for-brokers", "bootstrap-server"},
      {"timeout-ms", "wait-for-brokers"},
      {"override", "config"},
      {"user", "config"}};
  for (const auto& [option, needed] : kNeeds)
    if (options.has(option) && !options.has(needed))
      return std::string("--") + option + " needs --" + needed;
  if (!options.has("bootstrap-server") && !options.has("config"))
    return "Give --bootstrap-server, --config or both";
  if (const std::string back = options.text_or("back", ""); !back.empty() && !parse_release(back))
    return "--back takes a release of Kafka, such as 2.8 or 3.9.1, not '" + back + "'";
  if (const auto user = options.text("user"); user && !find_account(*user))
    return "--user: this machine has no user '" + *user + "'";
  if (const auto ids = options.text("wait-for-brokers"); ids && broker_ids_in(*ids).empty())
    return "--wait-for-brokers takes broker ids, such as 1,2,3, not '" + *ids + "'";
  if (const int64_t ms = options.number("timeout-ms").value_or(0); ms < 0 || ms > kWaitMsMax)
    return "--timeout-ms must be between 0 and " + std::to_string(kWaitMsMax);
  return options.conflict("wait-for-brokers", {"config", "back", "json"});
}

Result<BlockingClientSettings> settings_of(const Options& options) {
  const Result<Properties> properties = client_properties_of(options, "command-config", "");
  if (!properties) return properties.error();
  return client_settings(*options.text("bootstrap-server"), *properties, "preflight");
}

Intent intent_of(const Options& options) {
  Intent intent{options.has("back"), parse_release(options.text_or("back", ""))};
  std::error_code ignored;
  if (const auto path = options.text("command-config"))
    intent.command_config = std::filesystem::absolute(*path, ignored);
  intent.user = options.text_or("user", "");
  return intent;
}

int wait_for_brokers(const Options& options, BlockingClient& client) {
  const Status recovered =
      wait_for_recovery(client, broker_ids_in(*options.text("wait-for-brokers")),
                        Duration::millis(options.number("timeout-ms").value_or(kDefaultWaitMs)));
  if (!recovered) return refuse(recovered.error());
  std::cout << "All brokers run, and all replicas are in sync.\n";
  return 0;
}

int start(const std::vector<std::string>& arguments) {
  Options options;
  if (const auto code = take_options(usage(), arguments, mistake_in, options)) return *code;
  std::optional<BlockingClient> client;
  if (options.has("bootstrap-server")) {
    Result<BlockingClientSettings> settings = settings_of(options);
    if (!settings) return refuse(settings.error());
    client.emplace(*std::move(settings), warn);
  }
  if (options.has("wait-for-brokers")) return wait_for_brokers(options, *client);

  const Intent intent = intent_of(options);
  Facts facts;
  if (const auto path = options.text("config")) {
    const auto user = intent.user.empty() ? std::nullopt : find_account(intent.user);
    const Status read = survey_file(*path, options.texts("override"), user, facts);
    if (!read) return refuse(read.error());
  }
  if (client) survey_cluster(*client, intent, facts);
  const Assessment assessment = assess(facts, intent);
  std::cout << (options.has("json") ? json_report : text_report)(facts, intent, assessment)
            << std::flush;
  return std::cout.good() ? static_cast<int>(assessment.verdict) : 1;
}

}  // namespace
}  // namespace preflight_tool

int preflight(const std::vector<std::string>& arguments) {
  return preflight_tool::start(arguments);
}

}  // namespace quokka
