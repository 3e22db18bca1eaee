// Command lines as Kafka's tools take them: `--name value`, `--name=value`, `-name value`, options repeated, no abbreviations.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

namespace quokka {

enum class Argument { NONE, TEXT, INTEGER, LONG, OPTIONAL_TEXT, TEXTS };  // numbers of 32 and 64 bits; TEXTS: the option may be repeated

struct OptionSpec {
  std::string name;
  Argument argument = Argument::NONE;
  std::string help;
  std::string former_name = {};  // the name before Kafka 4 renamed the option, which works too

  // " <String>", as help shows it behind the name.
  std::string value_text() const;
};

// The options that most tools declare.
inline OptionSpec bootstrap_server_option() {
  return {"bootstrap-server", Argument::TEXT, "REQUIRED: The brokers to connect to, as a comma-separated list of host:port."};
}
inline OptionSpec command_config_option(const std::string& former_name = {}) {
  return {"command-config", Argument::TEXT, "Properties file with client configs, such as those for TLS and SASL.", former_name};
}

// What a tool understands, in the order its help shows. Every tool also has --help and --version.
struct ToolUsage {
  std::string tool;     // "kafka-topics"
  std::string purpose;  // one sentence
  std::vector<OptionSpec> options;
  std::vector<std::string_view> commands = {};  // words that say what to do, such as cluster-id of `kafka-cluster cluster-id`
  // Of an option that is given twice, some of Kafka's tools take the last value. The others refuse it.
  bool last_value_counts = false;

  // For --help. Options that only old scripts need (their help begins with Accepted, DEPRECATED or Rejected) are named together at the end.
  std::string text() const;
  std::vector<OptionSpec> all_options() const;  // with former names, --help and --version
};

// A parsed command line. Values of options that take none or one are checked by parse.
class Options {
 public:
  // Errors say which word is wrong, in the words Kafka's tools use.
  static Result<Options> parse(const ToolUsage& usage, const std::vector<std::string>& arguments);

  bool has(const std::string& name) const { return values_.contains(name); }
  // The value given last; empty for an option given without one.
  std::optional<std::string> text(const std::string& name) const;
  std::string text_or(const std::string& name, std::string_view otherwise) const;
  std::optional<int64_t> number(const std::string& name) const;
  std::vector<std::string> texts(const std::string& name) const;
  // The former name of the option if the command line uses that, and otherwise `name`. For messages.
  std::string spelling(const std::string& name) const;
  // What to say if `option` is given beside one of `others`, itself left out.
  std::optional<std::string> conflict(const std::string& option, const std::vector<std::string>& others) const;

 private:
  Status rename_former_options(const ToolUsage& usage);

  std::map<std::string, std::vector<std::string>> values_;
  std::map<std::string, std::string> spellings_;
};

// Parses the command line into `options`. --help, also in a form of usage_forms.h, and --version are answered on standard output, a mistake (of the
// parser, or what `mistake_in` finds) on standard error: then the exit code is returned, and the tool ends with it. Options whose help begins with
// DEPRECATED get a hint there.
std::optional<int> take_options(const ToolUsage& usage, const std::vector<std::string>& arguments,
                                std::optional<std::string> (*mistake_in)(const Options&), Options& options);

// The `mistake_in` of a tool that accepts whatever the parser accepts.
inline std::optional<std::string> no_mistake(const Options&) { return std::nullopt; }
// A mistake on the command line, and how to see what is possible, on standard error. Returns the exit code, 1.
int refuse_usage(const ToolUsage& usage, const std::string& message);

// What ends a tool, on standard error. Returns the exit code, 1.
int refuse(const Error& error);
// 0 if the tool has done its work, and otherwise as refuse().
inline int exit_code_of(const Status& done) { return done ? 0 : refuse(done.error()); }

// What a tool says on standard error while it goes on.
void warn(const std::string& text);

}  // namespace quokka
