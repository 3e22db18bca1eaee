#include "tools/cli/options.h"

#include <boost/make_shared.hpp>
#include <boost/program_options/options_description.hpp>
#include <boost/program_options/parsers.hpp>
#include <boost/program_options/value_semantic.hpp>
#include <algorithm>
#include <iostream>

#include "protocol/base/nearest_name.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/text_parts.h"
#include "protocol/base/untrusted_text.h"
#include "protocol/base/version.h"
#include "tools/cli/usage_forms.h"

namespace quokka {
namespace {

namespace po = boost::program_options;

constexpr size_t kHelpWidth = 120;

const OptionSpec* find(const ToolUsage& usage, std::string_view name) {
  for (const OptionSpec& option : usage.options) {
    if (option.name == name || (!name.empty() && option.former_name == name)) return &option;
  }
  return nullptr;
}

// `--name value` of an option whose value may be missing becomes `--name=value`, the form the parser understands.
std::vector<std::string> joined_optional_values(const ToolUsage& usage, const std::vector<std::string>& arguments) {
  std::vector<std::string> joined;
  for (size_t i = 0; i < arguments.size(); ++i) {
    std::string word = arguments[i];
    const OptionSpec* option = word.starts_with("-") ? find(usage, word.substr(word.starts_with("--") ? 2 : 1)) : nullptr;
    if (option != nullptr && option->argument == Argument::OPTIONAL_TEXT && i + 1 < arguments.size() &&
        !arguments[i + 1].starts_with("-")) {
      word += "=" + arguments[++i];
    }
    joined.push_back(std::move(word));
  }
  return joined;
}

po::options_description description_of(const ToolUsage& usage) {
  po::options_description description;
  const auto add = [&](const std::string& name, const po::value_semantic* semantic) {
    description.add(boost::make_shared<po::option_description>(name.c_str(), semantic));
  };
  for (const OptionSpec& option : usage.all_options()) {
    if (option.argument == Argument::NONE) {
      add(option.name, new po::untyped_value(true));
    } else if (option.argument == Argument::OPTIONAL_TEXT) {
      add(option.name, po::value<std::string>()->implicit_value(""));
    } else {
      add(option.name, po::value<std::string>());
    }
  }
  return description;
}

// `text` in lines behind `first`, all of them beginning at `column`.
std::string wrapped(std::string first, size_t column, std::string text) {
  std::string out;
  first.resize(std::max(first.size(), column), ' ');
  while (true) {
    size_t cut = text.size();
    if (cut > kHelpWidth - column) {
      cut = text.rfind(' ', kHelpWidth - column);
      if (cut == std::string::npos || cut == 0) cut = kHelpWidth - column;
    }
    out += first + text.substr(0, cut) + "\n";
    text.erase(0, std::min(text.size(), cut + 1));
    if (text.empty()) return out;
    first.assign(column, ' ');
  }
}

// As Java reads it, also with a plus sign.
std::optional<int64_t> number_of(std::string_view text) {
  return number_in(text.starts_with('+') && !text.starts_with("+-") ? text.substr(1) : text);
}

// Messages quote brokers, which quote clients. Some have several lines of their own.
std::string with_escaped_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (const auto line = next_line(text)) lines.push_back(escape_controls(*line));
  return joined(lines, "\n");
}

Error mistake(std::string message) { return Error{ErrorCode::INVALID_REQUEST, std::move(message)}; }

}  // namespace

std::string OptionSpec::value_text() const {
  switch (argument) {
    case Argument::NONE:
      return "";
    case Argument::TEXT:
    case Argument::TEXTS:
      return " <String>";
    case Argument::INTEGER:
      return " <Integer>";
    case Argument::LONG:
      return " <Long>";
    case Argument::OPTIONAL_TEXT:
      return " [String]";
  }
  return "";
}

std::vector<OptionSpec> ToolUsage::all_options() const {
  std::vector<OptionSpec> all = options;
  for (const OptionSpec& option : options) {
    if (!option.former_name.empty()) all.push_back({option.former_name, option.argument, "Accepted as the former name of --" + option.name + "."});
  }
  all.push_back({"help", Argument::NONE, "Print usage information."});
  all.push_back({"version", Argument::NONE, "Display the version."});
  return all;
}

std::string ToolUsage::text() const {
  std::string out = wrapped("", 0, purpose);
  if (!commands.empty()) out += wrapped("Commands: ", 10, joined(commands, ", "));
  out += "\n";
  std::vector<OptionSpec> shown;
  std::vector<std::string> old;
  size_t column = 0;
  for (const OptionSpec& option : all_options()) {
    if (option.help.starts_with("Accepted") || option.help.starts_with("DEPRECATED") || option.help.starts_with("Rejected")) {
      old.push_back("--" + option.name);
    } else {
      shown.push_back(option);
      column = std::max(column, option.name.size() + option.value_text().size() + 4);
    }
  }
  out += "Option" + std::string(column - 6, ' ') + "Description\n------" + std::string(column - 6, ' ') + "-----------\n";
  for (const OptionSpec& option : shown) out += wrapped("--" + option.name + option.value_text(), column, option.help);
  if (!old.empty()) out += wrapped("For old scripts: ", 17, joined(old, " "));
  return out;
}

Result<Options> Options::parse(const ToolUsage& usage, const std::vector<std::string>& arguments) {
  Options result;
  try {
    const po::options_description description = description_of(usage);
    const auto style = po::command_line_style::allow_long | po::command_line_style::long_allow_adjacent |
                       po::command_line_style::long_allow_next | po::command_line_style::allow_long_disguise;
    const auto parsed =
        po::command_line_parser(joined_optional_values(usage, arguments)).options(description).style(style).run();
    for (const auto& option : parsed.options) {
      if (option.position_key >= 0) return mistake("'" + without_secret(option.value.front()) + "' is not an option: options begin with --");
      auto& values = result.values_[option.string_key];
      values.insert(values.end(), option.value.begin(), option.value.end());
    }
  } catch (const po::unknown_option& error) {
    std::string name = error.get_option_name();
    name.erase(0, name.find_first_not_of('-'));
    name.resize(std::min(name.find('='), name.size()));  // The value may be a password.
    NearestName nearest(name);
    for (const OptionSpec& option : usage.options) nearest.look_at(option.name);
    for (const OptionSpec& option : usage.options) {
      if (!option.former_name.empty()) nearest.look_at(option.former_name);
    }
    return mistake(name + " is not a recognized option" + (nearest.found().empty() ? "" : "; is --" + std::string(nearest.found()) + " meant?"));
  } catch (const po::invalid_command_line_syntax& error) {
    std::string name = error.get_option_name();
    name.erase(0, name.find_first_not_of('-'));
    const OptionSpec* option = find(usage, name);
    if (option != nullptr && option->argument == Argument::NONE) return mistake("Option " + name + " takes no argument");
    return mistake("Option " + name + " requires an argument");
  } catch (const po::error& error) {
    return mistake(error.what());
  }
  for (const auto& [name, values] : result.values_) {
    const OptionSpec* option = find(usage, name);
    if (option == nullptr) continue;
    const bool is_number = option->argument == Argument::INTEGER || option->argument == Argument::LONG;
    if ((is_number || option->argument == Argument::TEXT) && values.size() > 1 && !usage.last_value_counts)
      return mistake("Found multiple arguments for option " + name + ", but you asked for only one");
    if (!is_number) continue;
    for (const std::string& value : values) {
      const auto number = number_of(value);
      const bool fits = number && (option->argument == Argument::LONG || (*number >= INT32_MIN && *number <= INT32_MAX));
      if (!fits) return mistake("Cannot parse argument '" + value + "' of option " + name);
    }
  }
  if (const Status renamed = result.rename_former_options(usage); !renamed.ok()) return renamed.error();
  return result;
}

Status Options::rename_former_options(const ToolUsage& usage) {
  for (const OptionSpec& option : usage.options) {
    if (!has(option.former_name)) continue;
    if (has(option.name)) return mistake("Options --" + option.former_name + " and --" + option.name + " cannot be specified together.");
    values_[option.name] = std::move(values_.extract(option.former_name).mapped());
    spellings_[option.name] = option.former_name;
  }
  return {};
}

std::string Options::spelling(const std::string& name) const {
  const auto at = spellings_.find(name);
  return at == spellings_.end() ? name : at->second;
}

std::vector<std::string> Options::texts(const std::string& name) const {
  const auto at = values_.find(name);
  return at == values_.end() ? std::vector<std::string>() : at->second;
}

std::optional<std::string> Options::text(const std::string& name) const {
  const auto at = values_.find(name);
  if (at == values_.end()) return std::nullopt;
  return at->second.empty() ? std::string() : at->second.back();
}

std::string Options::text_or(const std::string& name, std::string_view otherwise) const {
  return text(name).value_or(std::string(otherwise));
}

std::optional<int64_t> Options::number(const std::string& name) const {
  const auto value = text(name);
  return value ? number_of(*value) : std::nullopt;
}

std::optional<std::string> Options::conflict(const std::string& option, const std::vector<std::string>& others) const {
  if (!has(option)) return std::nullopt;
  for (const std::string& other : others) {
    if (other != option && has(other)) return "Option \"[" + option + "]\" can't be used with option \"[" + other + "]\"";
  }
  return std::nullopt;
}

int refuse_usage(const ToolUsage& usage, const std::string& message) {
  const std::string script = usage.tool.starts_with("kafka-") ? usage.tool + ".sh" : "quokka.sh " + usage.tool;
  std::cerr << message << "\n" << script << " --help shows all options.\n";
  return 1;
}

std::optional<int> take_options(const ToolUsage& usage, const std::vector<std::string>& arguments,
                                std::optional<std::string> (*mistake_in)(const Options&), Options& options) {
  if (arguments.empty()) {
    std::cerr << usage.text();
    return 1;
  }
  if (arguments.size() == 2 && arguments.front() == "--help") {
    if (const auto text = usage_in_form(usage, arguments.back())) {
      std::cout << *text;
      return 0;
    }
  }
  auto parsed = Options::parse(usage, arguments);
  if (!parsed.ok()) return refuse_usage(usage, parsed.error().message);
  options = std::move(*parsed);
  if (options.has("help")) {
    std::cout << usage.text();
    return 0;
  }
  if (options.has("version")) {
    // Scripts parse standard output for Kafka's version, so it has no second number.
    std::cout << "3.9.0 (Quokka)" << std::endl;
    std::cerr << version_text() << "\n";
    return 0;
  }
  constexpr std::string_view kDeprecated = "DEPRECATED";
  for (const OptionSpec& option : usage.options)
    if (options.has(option.name) && option.help.starts_with(kDeprecated))
      // The first sentence says what to type instead.
      std::cerr << "Warning: --" << option.name << " is deprecated"
                << option.help.substr(kDeprecated.size(), option.help.find(". ") - kDeprecated.size()) << "\n";
  if (const auto mistake = mistake_in(options)) return refuse_usage(usage, *mistake);
  return std::nullopt;
}

int refuse(const Error& error) {
  std::cerr << "ERROR " << with_escaped_lines(error.message) << "\n";
  return 1;
}

void warn(const std::string& text) { std::cerr << "WARN " << with_escaped_lines(text) << "\n"; }

}  // namespace quokka
