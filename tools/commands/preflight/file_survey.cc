#include "tools/commands/preflight/file_survey.h"

#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>
#include <boost/json/value.hpp>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "protocol/base/json_object.h"
#include "protocol/base/text_parts.h"
#include "tools/cli/tool_properties.h"

namespace quokka::preflight_tool {
namespace {

constexpr size_t kCheckOutputBytesMax = 16 << 20;
constexpr int kCheckSilenceMsMax = 120'000;

// Searches QUOKKA_BIN, the directory of this program and PATH. Returns "" if there is none.
std::string broker_program() {
  const auto variable = [](const char* name) {
    const char* const value = std::getenv(name);
    return std::string(value != nullptr ? value : "");
  };
  std::error_code ignored;
  std::vector<std::string> directories;
  boost::split(directories, variable("PATH"), boost::is_any_of(":"));
  directories.insert(directories.begin(),
                     {variable("QUOKKA_BIN"),
                      std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path()});
  for (const std::string& directory : directories) {
    std::string path = directory + "/quokka-broker";
    if (!directory.empty() && ::access(path.c_str(), X_OK) == 0) return path;
  }
  return {};
}

Result<std::string> read_to_end(int descriptor) {
  std::string output;
  while (output.size() <= kCheckOutputBytesMax) {
    pollfd waited{descriptor, POLLIN, 0};
    if (::poll(&waited, 1, kCheckSilenceMsMax) == 0) return invalid_config("it does not finish");
    char buffer[4096];
    const ssize_t count = ::read(descriptor, buffer, sizeof buffer);
    if (count == 0) return output;
    if (count > 0)
      output.append(buffer, static_cast<size_t>(count));
    else if (errno != EINTR)
      return invalid_config(std::strerror(errno));
  }
  return invalid_config("its output is too long");
}

bool become(const Account& user) {
  return ::setgroups(user.groups.size(), user.groups.data()) == 0 &&
         ::setgid(user.groups.empty() ? user.uid : user.groups.front()) == 0 &&
         ::setuid(user.uid) == 0;
}

// Returns the standard output of the check, which runs as `user` unless that is null. Its standard
// error is ours.
Result<std::string> run_check(std::vector<std::string> words, const Account* user) {
  words.insert(words.begin(), {broker_program(), "--check", "--json"});
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  // The program is opened first, because the other user may be unable to enter its directory.
  const int program = ::open(arguments[0], O_RDONLY | O_CLOEXEC);
  if (program < 0) return invalid_config(std::strerror(errno));
  int ends[2];
  const pid_t child = ::pipe2(ends, O_CLOEXEC) == 0 ? ::fork() : -1;
  if (child == 0) {
    if (::dup2(ends[1], STDOUT_FILENO) >= 0 && (user == nullptr || become(*user)))
      ::fexecve(program, arguments.data(), environ);
    ::_exit(1);
  }
  const int failure = errno;
  ::close(program);
  if (child < 0) return invalid_config(std::strerror(failure));
  ::close(ends[1]);
  Result<std::string> output = read_to_end(ends[0]);
  ::close(ends[0]);
  if (!output) ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  return output;
}

// Adds the errors that only the broker's user gets, such as a keystore that it cannot read. Those
// of the log directories are left to their own survey, because the steps may change their owner.
void check_as_user(const std::vector<std::string>& words, const Account& user, Facts& facts) {
  if (user.uid == ::geteuid()) return;
  FileFacts& file = *facts.file;
  FileFacts of_user;
  const Result<std::string> output =
      ::geteuid() == 0 ? run_check(words, &user) : invalid_config("only root can change the user");
  if (!output || !take_check_output(*output, of_user)) {
    facts.gaps.push_back({file.path,
                          "Whether the user " + user.name +
                              " can read this file, its keystores and its JAAS file is not known.",
                          "Run `quokka-broker --check` as that user."});
    return;
  }
  for (FileProblem& each : of_user.problems) {
    const bool is_known = std::ranges::any_of(
        file.problems, [&](const FileProblem& known) { return known.message == each.message; });
    if (is_known || each.severity != Severity::error || each.key.starts_with("log.dir")) continue;
    each.message = "For the user " + user.name + ": " + each.message;
    file.problems.push_back(std::move(each));
  }
}

bool begins_with_byte_order_mark(const std::string& path) {
  std::string head(3, '\0');
  std::ifstream(path, std::ios::binary).read(head.data(), 3);
  return head == "\xef\xbb\xbf" || head.starts_with("\xff\xfe") || head.starts_with("\xfe\xff");
}

}  // namespace

Result<std::optional<std::vector<std::string>>> take_check_output(std::string_view json,
                                                                  FileFacts& file) {
  const Error unreadable = invalid_config("its output is not the expected JSON");
  const std::optional<boost::json::object> root = parse_json_object(json);
  const boost::json::value* const problems = root ? root->if_contains("problems") : nullptr;
  if (problems == nullptr || !problems->is_array()) return unreadable;
  for (const boost::json::value& each : problems->get_array()) {
    if (!each.is_object()) return unreadable;
    const boost::json::object& problem = each.get_object();
    file.problems.push_back(
        {text_in(problem, "severity") == "warning" ? Severity::warning : Severity::error,
         text_in(problem, "key"), text_in(problem, "message")});
  }
  const boost::json::value* const id = root->if_contains("broker_id");
  if (id != nullptr && id->is_int64() && id->get_int64() >= 0 && id->get_int64() <= INT32_MAX)
    file.broker_id = BrokerId(static_cast<int32_t>(id->get_int64()));
  file.protocol = parse_release(text_in(*root, "inter_broker_protocol_version"));

  std::optional<std::vector<std::string>> directories;
  if (const auto* const listed = root->if_contains("log_dirs"); listed && listed->is_array()) {
    directories.emplace();
    for (const boost::json::value& each : listed->get_array()) {
      if (!each.is_string()) return unreadable;
      directories->emplace_back(each.get_string());
    }
  }
  return directories;
}

Status survey_file(const std::string& path, const std::vector<std::string>& overrides,
                   const std::optional<Account>& user, Facts& facts) {
  const Result<std::string> text = text_of_file("config", path);
  if (!text) return text.error();
  FileFacts& file = facts.file.emplace();
  std::error_code ignored;
  file.path = std::filesystem::absolute(path, ignored);
  file.has_byte_order_mark = begins_with_byte_order_mark(path);
  // The check reports a file that cannot be parsed.
  if (const Result<Properties> configs = parse_properties(*text)) file.configs = *configs;

  std::vector<std::string> words{file.path};
  for (const std::string& each : overrides) {
    words.insert(words.end(), {"--override", each});
    if (const size_t equals = each.find('='); equals != std::string::npos)
      file.configs[each.substr(0, equals)] = each.substr(equals + 1);
  }
  const Result<std::string> output = run_check(words, nullptr);
  const auto directories = output ? take_check_output(*output, file) : output.error();
  if (!directories) {
    facts.gaps.push_back(
        {file.path,
         "The file and its log directories could not be checked, because `quokka-broker --check` "
         "failed: " +
             directories.error().message + ".",
         "Set QUOKKA_BIN to the directory with the quokka-broker of this release."});
    return {};
  }
  if (!*directories) {
    facts.gaps.push_back(
        {file.path, "The log directories could not be checked, because the file has errors.", ""});
    return {};
  }
  for (const std::string& each : **directories) {
    Result<DirectoryFacts> directory = survey_directory(each, user);
    if (!directory) {
      facts.gaps.push_back(
          {each, "The log directory could not be checked: " + directory.error().message + ".",
           "Run this check on the broker's machine, as root or as the broker's user."});
      continue;
    }
    if (const auto id = directory->meta.find("broker.id");
        !file.broker_id && id != directory->meta.end())
      if (const auto number = number_in<int32_t>(trimmed(id->second)))
        file.broker_id = BrokerId(*number);
    file.directories.push_back(*std::move(directory));
  }
  const std::optional<Account> broker_user =
      user || file.directories.empty() ? user : find_account(file.directories.front().user);
  if (broker_user) check_as_user(words, *broker_user, facts);
  return {};
}

}  // namespace quokka::preflight_tool
