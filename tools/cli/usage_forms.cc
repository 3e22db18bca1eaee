#include "tools/cli/usage_forms.h"

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

std::string with_replaced(std::string text, std::string_view what, std::string_view by) {
  for (size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += by.size())
    text.replace(at, what.size(), by);
  return text;
}

// Escapes text for a man page, where a line that begins with a dot or an apostrophe is a command.
std::string for_man(const std::string& text) {
  return "\\&" + with_replaced(with_replaced(text, "\\", "\\e"), "-", "\\-");
}

std::string man_page(const ToolUsage& usage) {
  const std::string name = for_man(usage.tool + ".sh");
  std::string page = ".TH \"" + usage.tool + "\" 1 \"\" Quokka\n.SH NAME\n" + name + " \\- " +
                     for_man(usage.purpose) + "\n.SH SYNOPSIS\n.B " + name + "\n";
  if (!usage.commands.empty())
    page += "{ " + for_man(quokka::joined(usage.commands, " | ")) + " }\n";
  page += "[ option ]...\n.SH OPTIONS\n";
  for (const OptionSpec& option : usage.all_options())
    page += ".TP\n.BI \"" + for_man("--" + option.name) + "\" \"" + option.value_text() + "\"\n" +
            for_man(option.help) + "\n";
  return page + ".SH EXIT STATUS\n0 if everything that was asked for was done, otherwise 1.\n";
}

bool takes_file(const OptionSpec& option) {
  return option.name.ends_with("config") || option.name.ends_with("file") || option.name == "files";
}

std::string for_bash(const ToolUsage& usage) {
  std::string flags = quokka::joined(usage.commands, " "), options;
  for (const OptionSpec& option : usage.all_options())
    (option.argument == Argument::NONE ? flags : options) += " --" + option.name;
  return "flags='" + flags + "' options='" + options + "'";
}

// Each option has the form '--topic[The topic.]:String:'.
std::string for_zsh(const ToolUsage& usage) {
  std::string arguments;
  if (!usage.commands.empty())
    arguments += "'1:command:(" + quokka::joined(usage.commands, " ") + ")' ";
  for (const OptionSpec& option : usage.all_options()) {
    std::string help = option.help;
    for (const auto& [what, by] :
         {std::pair{"'", "'\\''"}, std::pair{"[", "\\["}, std::pair{"]", "\\]"}})
      help = with_replaced(help, what, by);
    arguments += "'*--" + option.name + "[" + help + "]";
    if (option.argument != Argument::NONE)
      arguments += takes_file(option) ? ":file:_files" : ":value:";
    arguments += "' ";
  }
  return arguments;
}

std::string list_of_options(const ToolUsage& usage) {
  std::string lines;
  for (const OptionSpec& option : usage.all_options())
    lines += "--" + option.name + option.value_text() + "  " + option.help + "\n";
  return lines;
}

}  // namespace

std::optional<std::string> usage_in_form(const ToolUsage& usage, std::string_view form) {
  if (form == "options") return list_of_options(usage);
  if (form == "man") return man_page(usage);
  if (form == "bash") return for_bash(usage);
  if (form == "zsh") return for_zsh(usage);
  return std::nullopt;
}

}  // namespace quokka
