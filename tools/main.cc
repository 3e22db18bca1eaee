// One program for all tools: which one is said by the name it is called by (kafka-topics, kafka-topics.sh) or by its first argument.
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/crash_report.h"
#include "protocol/base/secret_text.h"
#include "protocol/base/version.h"
#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"
#include "tools/commands/tools.h"

namespace {

struct Tool {
  std::string_view name;
  int (*run)(const std::vector<std::string>&);
};

#define QUOKKA_TOOL_ROW(name, function) {name, quokka::function},
constexpr Tool kTools[] = {QUOKKA_TOOLS(QUOKKA_TOOL_ROW)};

const Tool* find(std::string_view name) {
  if (const size_t slash = name.rfind('/'); slash != std::string_view::npos) name.remove_prefix(slash + 1);
  if (name.ends_with(".sh")) name.remove_suffix(3);
  for (const Tool& tool : kTools) {
    if (tool.name == name) return &tool;
  }
  return nullptr;
}

// Those with a script of their own.
std::vector<const Tool*> kafka_tools() {
  std::vector<const Tool*> tools;
  for (const Tool& tool : kTools)
    if (tool.name.starts_with("kafka-")) tools.push_back(&tool);
  return tools;
}

int print_names() {
  for (const Tool* tool : kafka_tools()) std::cout << tool->name << "\n";
  return 0;
}

constexpr std::string_view kBashCompletion = R"(
  esac
  local current=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]}
  COMPREPLY=()
  case " $options " in
    *" $before "*)
      case $before in --*config | --*file | --files) compopt -o default ;; esac
      return
      ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$flags $options" -- "$current")
}
complete -F _quokka_tools)";

// What bash or zsh needs to complete the options of all tools, on standard output. Each tool adds its own part.
int print_completion(const std::string& shell) {
  const bool is_bash = shell == "bash";
  if (!is_bash && shell != "zsh") {
    std::cerr << "--completion " << shell << ": it must be bash or zsh\n";
    return 1;
  }
  std::string names;
  for (const Tool* tool : kafka_tools()) names.append(" ").append(tool->name).append(" ").append(tool->name).append(".sh");
  if (is_bash)
    std::cout
        << "# Options of Kafka's tools, written by quokka-tools --completion bash.\n_quokka_tools() {\n  local tool=${1##*/} flags='' options=''\n"
           "  case ${tool%.sh} in\n";
  else
    std::cout << "#compdef" << names << "\n# Written by quokka-tools --completion zsh.\ncase ${service%.sh} in\n";
  for (const Tool* tool : kafka_tools()) {
    std::cout << "    " << tool->name << ") " << (is_bash ? "" : "_arguments ");
    if (const int code = tool->run({"--help", shell}); code != 0) return code;
    std::cout << " ;;\n";
  }
  std::cout << (is_bash ? std::string(kBashCompletion.substr(1)) + names : "esac") << "\n";
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  quokka::report_crashes("quokka-tools");
  std::signal(SIGPIPE, SIG_IGN);  // a reader that went away is an error of a write
  quokka::set_jvm_properties(quokka::java_properties_of_environment([](const char* name) { return std::getenv(name); }));
  quokka::name_kerberos_configuration(*quokka::jvm_properties());
  std::vector<std::string> arguments(argv + 1, argv + argc);
  quokka::hide_secret_arguments({argv + 1, argv + argc});
  const Tool* tool = find(argv[0]);
  if (tool == nullptr && !arguments.empty()) {
    tool = find(arguments.front());
    if (tool != nullptr) arguments.erase(arguments.begin());
  }
  if (tool != nullptr) return tool->run(arguments);
  if (arguments.size() == 1 && arguments.front() == "--version") {
    std::cout << quokka::version_text() << "\n";
    return 0;
  }
  if (arguments.size() == 1 && arguments.front() == "--names") return print_names();
  if (arguments.size() == 2 && arguments.front() == "--man" && find(arguments.back()) != nullptr)
    return find(arguments.back())->run({"--help", "man"});
  if (arguments.size() == 2 && arguments.front() == "--completion") return print_completion(arguments.back());
  const bool is_asked = !arguments.empty() && (arguments.front() == "--help" || arguments.front() == "-h");
  std::ostream& out = is_asked ? std::cout : std::cerr;
  if (!is_asked && !arguments.empty()) out << "There is no tool '" << arguments.front() << "'.\n";
  out << "usage: quokka TOOL [OPTION]...    `quokka TOOL --help` lists the options.\nTools:";
  for (const Tool& each : kTools) out << " " << each.name;
  out << "\n";
  return is_asked ? 0 : 1;
}
