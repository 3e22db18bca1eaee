#include "tools/commands/preflight/file_survey.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "protocol/base/text_parts.h"
#include "tools/cli/tool_properties.h"

namespace quokka::preflight_tool {
namespace {

constexpr size_t kCheckOutputBytesMax = 16 << 20;
constexpr int kCheckSilenceMsMax = 120'000;

// Without a directory in the result, the program is searched in PATH.
std::string broker_program() {
  const std::string name = "quokka-broker";
  const char* const given = std::getenv("QUOKKA_BIN");
  std::error_code ignored;
  const std::string own = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
  for (const std::string& directory : {std::string(given != nullptr ? given : ""), own})
    if (!directory.empty() && ::access((directory + "/" + name).c_str(), X_OK) == 0)
      return directory + "/" + name;
  return name;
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

// Returns the standard output of the check. Its standard error is ours.
Result<std::string> run_check(std::string path) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return invalid_config(std::strerror(errno));
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
  std::string program = broker_program(), check = "--check", json = "--json";
  char* const words[] = {program.data(), check.data(), json.data(), path.data(), nullptr};
  pid_t child = 0;
  const int failure = ::posix_spawnp(&child, program.c_str(), &actions, nullptr, words, environ);
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  Result<std::string> output =
      failure == 0 ? read_to_end(ends[0]) : invalid_config(std::strerror(failure));
  ::close(ends[0]);
  if (failure != 0) return output;
  if (!output) ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  return output;
}

bool begins_with_byte_order_mark(const std::string& path) {
  std::string head(3, '\0');
  std::ifstream(path, std::ios::binary).read(head.data(), 3);
  return head == "\xef\xbb\xbf" || head.starts_with("\xff\xfe") || head.starts_with("\xfe\xff");
}

std::string string_at(const boost::json::object& object, const char* key) {
  const boost::json::value* const value = object.if_contains(key);
  return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
}

}  // namespace

Result<std::optional<std::vector<std::string>>> take_check_output(std::string_view json,
                                                                  FileFacts& file) {
  const Error unreadable = invalid_config("its output is not the expected JSON");
  boost::system::error_code failure;
  const boost::json::value parsed = boost::json::parse({json.data(), json.size()}, failure);
  const boost::json::object* const root = parsed.if_object();
  const boost::json::value* const problems = root ? root->if_contains("problems") : nullptr;
  if (problems == nullptr || !problems->is_array()) return unreadable;
  for (const boost::json::value& each : problems->get_array()) {
    if (!each.is_object()) return unreadable;
    const boost::json::object& problem = each.get_object();
    file.problems.push_back(
        {string_at(problem, "severity") == "warning" ? Severity::warning : Severity::error,
         string_at(problem, "key"), string_at(problem, "message")});
  }
  const boost::json::value* const id = root->if_contains("broker_id");
  if (id != nullptr && id->is_int64() && id->get_int64() >= 0 && id->get_int64() <= INT32_MAX)
    file.broker_id = BrokerId(static_cast<int32_t>(id->get_int64()));
  file.protocol = parse_release(string_at(*root, "inter_broker_protocol_version"));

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

Status survey_file(const std::string& path, const std::optional<Account>& user, Facts& facts) {
  const Result<std::string> text = text_of_file("config", path);
  if (!text) return text.error();
  FileFacts& file = facts.file.emplace();
  std::error_code ignored;
  file.path = std::filesystem::absolute(path, ignored);
  file.has_byte_order_mark = begins_with_byte_order_mark(path);
  // The check reports a file that cannot be parsed.
  if (const Result<Properties> configs = parse_properties(*text)) file.configs = *configs;

  const Result<std::string> output = run_check(file.path);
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
  return {};
}

}  // namespace quokka::preflight_tool
