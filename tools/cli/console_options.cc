#include "tools/cli/console_options.h"

#include "protocol/base/text_parts.h"

namespace quokka {

ToolUsage with_formatter_options(ToolUsage usage) {
  usage.options.insert(
      usage.options.end(),
      {{"formatter", Argument::TEXT,
        "org.apache.kafka.tools.consumer.DefaultMessageFormatter, LoggingMessageFormatter or "
        "NoOpMessageFormatter."},
       {"formatter-property", Argument::TEXTS,
        "key=value for the formatter: " + joined(RecordFormatter::keys(), " ") +
            ". May be repeated.",
        "property"},
       {"formatter-config", Argument::TEXT, "Properties file for the formatter."},
       {"key-deserializer", Argument::TEXT, "The class name of the key deserializer."},
       {"value-deserializer", Argument::TEXT, "The class name of the value deserializer."}});
  return usage;
}

Result<RecordFormatter> formatter_of(const Options& options) {
  Result<Properties> properties = properties_of(options, "formatter-config", "");
  if (!properties) return properties.error();
  for (const auto& [option, key] : {std::pair{"key-deserializer", "key.deserializer"},
                                    std::pair{"value-deserializer", "value.deserializer"}})
    if (const auto value = options.text(option); value && !value->empty())
      (*properties)[key] = *value;
  add_arguments(*properties, options.texts("formatter-property"));
  // A command line with the former name of one option gets the former name of the other.
  const bool is_former = options.spelling("formatter-property") == "property";
  warn_of_unknown_properties(*properties, RecordFormatter::keys(),
                             is_former ? "consumer-property" : "command-property");
  return RecordFormatter::configured(
      options.text_or("formatter", "org.apache.kafka.tools.consumer.DefaultMessageFormatter"),
      *properties);
}

Result<std::string> group_id_of(const Options& options, const Properties& properties) {
  const std::string group = options.text_or("group", "");
  std::string configured;
  set_text(properties, "group.id", configured);
  if (!group.empty() && !configured.empty() && group != configured)
    return invalid_config(
        "The group ids provided in different places (directly using '--group', via '--" +
        options.spelling("command-property") + "', or via '--" +
        options.spelling("command-config") + "') do not match. Detected group ids: '" + group +
        "', '" + configured + "'");
  if (options.has("group") && group.empty() && configured.empty())
    return invalid_config("--group names no group");
  return group.empty() ? configured : group;
}

}  // namespace quokka
