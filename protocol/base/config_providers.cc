#include "protocol/base/config_providers.h"

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <utility>

#include "protocol/base/text_encoding.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

using Resolution = ResolvedValue::Outcome;

constexpr size_t kProvidedBytesMax = 4 << 20;  // of a file, and of a resolved value
constexpr size_t kProviderFilesMax = 256;
constexpr std::string_view kProviderPackage = "org.apache.kafka.common.config.provider.";

struct ProviderReference {
  size_t begin = 0, end = 0;
  std::string_view provider, path, key;
};

// Returns the first reference at or after `from`, as Kafka's ConfigTransformer matches it.
std::optional<ProviderReference> next_reference(std::string_view value, size_t from) {
  for (;;) {
    const size_t begin = value.find("${", from);
    const size_t brace = value.find('}', begin);
    if (brace == std::string_view::npos) return std::nullopt;
    from = brace + 1;
    const std::string_view inside = value.substr(begin + 2, brace - begin - 2);
    const size_t first = inside.find(':');
    if (first == std::string_view::npos) continue;
    ProviderReference found{begin, from, inside.substr(0, first), {}, inside.substr(first + 1)};
    if (const size_t second = found.key.find(':'); second != std::string_view::npos) {
      found.path = found.key.substr(0, second);
      found.key.remove_prefix(second + 1);
    }
    return found;
  }
}

// A random password may contain "${", ":" and "}", but hardly with such a name between them.
bool is_provider_name(std::string_view name) {
  return !name.empty() && std::ranges::all_of(name, [](unsigned char each) {
    return std::isalnum(each) != 0 || each == '.' || each == '_' || each == '-';
  });
}

ResolvedValue provided(std::string value) { return {Resolution::resolved, std::move(value), {}}; }
ResolvedValue not_provided(Resolution outcome, std::string reason) {
  return {outcome, {}, std::move(reason)};
}

// Only regular files are read, because reading a pipe or a device may never end.
Result<std::string> read_provided_file(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error))
    return invalid_config("cannot read " + path + ": " +
                          (error ? error.message() : "it is not a regular file"));
  std::ifstream file(path, std::ios::binary);
  std::string bytes, piece(1 << 12, '\0');
  while (file && bytes.size() <= kProvidedBytesMax) {
    file.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    bytes.append(piece, 0, static_cast<size_t>(file.gcount()));
  }
  if (!file.is_open() || file.bad())
    return invalid_config("cannot read " + path + ": " + std::strerror(errno));
  if (bytes.size() > kProvidedBytesMax)
    return invalid_config(path + " is larger than " + std::to_string(kProvidedBytesMax) + " bytes");
  return bytes;
}

Result<Properties> read_provided_properties(const std::string& path) {
  const Result<std::string> bytes = read_provided_file(path);
  if (!bytes) return bytes.error();
  Result<Properties> parsed = parse_properties(*bytes);
  if (!parsed) return invalid_config(path + ", " + parsed.error().message);
  return parsed;
}

ResolvedValue from_directory(const std::string& directory, const std::string& key) {
  const std::string path = directory + "/" + key;
  std::error_code error;
  // The key names a file in the directory itself, so it cannot lead out of allowed.paths.
  if (key.contains('/') || !std::filesystem::is_regular_file(path, error))
    return not_provided(Resolution::missing, error == std::errc::permission_denied
                                                 ? "cannot read " + path + ": " + error.message()
                                                 : directory + " has no file " + key);
  const Result<std::string> bytes = read_provided_file(path);
  if (!bytes) return not_provided(Resolution::failed, bytes.error().message);
  Result<std::string> text = utf8_of_file(*bytes);
  if (!text) return not_provided(Resolution::failed, path + ": " + text.error().message);
  return provided(*std::move(text));
}

// As in Kafka 3.9, symbolic links are not resolved. Kubernetes mounts secrets with them.
std::filesystem::path normal_path(std::string_view text) {
  const std::filesystem::path path = std::filesystem::path(text).lexically_normal();
  return path.has_filename() ? path : path.parent_path();
}

Result<std::vector<std::filesystem::path>> parse_allowed_paths(std::string_view list) {
  std::vector<std::filesystem::path> paths;
  for (const std::string_view each : between_commas(list)) {
    const std::filesystem::path& path = paths.emplace_back(normal_path(each));
    if (!path.is_absolute()) return invalid_config("Path " + path.string() + " is not absolute");
    if (std::error_code ignored; !std::filesystem::exists(path, ignored))
      return invalid_config("Path " + path.string() + " does not exist");
  }
  if (paths.empty() && !trimmed(list).empty()) return invalid_config("it names no path");
  return paths;
}

}  // namespace

bool is_provider_key(std::string_view key) {
  return key == "config.providers" || key.starts_with("config.providers.");
}

bool has_provider_reference(std::string_view value) {
  for (auto at = next_reference(value, 0); at; at = next_reference(value, at->end))
    if (is_provider_name(at->provider)) return true;
  return false;
}

ConfigProviders::ConfigProviders(const Properties& configs) {
  Properties unused;
  for (const auto& each : configs)
    if (is_provider_key(each.first)) unused.insert(each);
  const auto list = unused.extract("config.providers");
  for (const std::string_view each : between_commas(list ? list.mapped() : std::string_view())) {
    const std::string name(each), class_key = "config.providers." + name + ".class";
    if (!is_provider_name(name))
      errors_["config.providers"] =
          "config.providers must list names of letters, digits, '.', '_' and '-', with commas "
          "between them";
    else if (configs.contains(class_key))
      providers_[name] = declare(name, configs, unused);
    else
      warnings_["config.providers"] =
          "config.providers lists " + name + ", which has no effect without " + class_key;
  }
  for (const auto& [key, value] : unused)
    warnings_[key] = key +
                     " has no effect: config.providers does not list that provider, or its class "
                     "has no such parameter";
}

// Removes the keys that it reads from `unused`.
ConfigProviders::Provider ConfigProviders::declare(const std::string& name,
                                                   const Properties& configs, Properties& unused) {
  const std::string prefix = "config.providers." + name + ".";
  const auto take = [&](const std::string& key) -> std::optional<std::string> {
    unused.erase(key);
    const auto found = configs.find(key);
    if (found == configs.end()) return std::nullopt;
    return std::string(trimmed(found->second));
  };
  const auto reject = [&](const std::string& key, const std::string& reason) {
    errors_[key] = key + reason;
    std::erase_if(unused, [&](const auto& each) { return each.first.starts_with(prefix); });
    return Provider();
  };
  const std::string class_name = take(prefix + "class").value_or(""), package(kProviderPackage);
  Provider provider;
  if (class_name == "io.strimzi.kafka.EnvVarConfigProvider") {
    provider.kind = Kind::strimzi_environment;
  } else if (class_name == package + "EnvVarConfigProvider") {
    provider.kind = Kind::environment;
    const std::string key = prefix + "param.allowlist.pattern";
    Result<JavaPattern> pattern = JavaPattern::compile(take(key).value_or(".*"));
    if (!pattern) return reject(key, ": " + pattern.error().message);
    provider.allowed_variables = *std::move(pattern);
  } else if (class_name == package + "FileConfigProvider" ||
             class_name == package + "DirectoryConfigProvider") {
    provider.kind = class_name.ends_with(".FileConfigProvider") ? Kind::file : Kind::directory;
    const std::string key = prefix + "param.allowed.paths";
    auto paths = parse_allowed_paths(take(key).value_or(""));
    if (!paths) return reject(key, ": " + paths.error().message);
    provider.allowed_paths = *std::move(paths);
  } else {
    return reject(prefix + "class",
                  "=" + class_name + " is not supported, because Java classes cannot be loaded. " +
                      "Put the values into variables or files, and use " + package +
                      "EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider");
  }
  return provider;
}

ResolvedValue ConfigProviders::resolve(std::string_view value) {
  ResolvedValue whole;
  size_t copied = 0;
  for (auto at = next_reference(value, 0); at; at = next_reference(value, at->end)) {
    if (!is_provider_name(at->provider)) continue;
    const std::string reference(value.substr(at->begin, at->end - at->begin));
    const auto provider = providers_.find(at->provider);
    ResolvedValue part;
    if (provider != providers_.end()) {
      part = look_up(provider->second, std::string(at->path), std::string(at->key));
      part.reason = reference + " cannot be resolved: " + part.reason;
    } else {
      // This text is not shown, because it may be part of a password after all.
      part = not_provided(Resolution::undeclared,
                          "its value has a reference of the form ${provider:...}, but "
                          "config.providers does not declare that provider");
    }
    whole.value += value.substr(copied, at->begin - copied);
    whole.value += part.outcome == Resolution::resolved ? part.value : reference;
    copied = at->end;
    if (whole.value.size() > kProvidedBytesMax)
      return not_provided(Resolution::failed, "its resolved value is larger than " +
                                                  std::to_string(kProvidedBytesMax) + " bytes");
    if (part.outcome <= whole.outcome) continue;
    whole.outcome = part.outcome;
    whole.reason = std::move(part.reason);
  }
  whole.value += value.substr(copied);
  return whole;
}

ResolvedValue ConfigProviders::look_up(const Provider& provider, const std::string& path,
                                       const std::string& key) {
  if (provider.kind == Kind::invalid)
    return not_provided(Resolution::invalid_provider, "its provider has an error");
  // The system calls would stop at a zero byte, and so use a name that was not checked.
  if ((path + key).contains('\0'))
    return not_provided(Resolution::failed, "it contains a zero byte");
  if (provider.kind == Kind::environment || provider.kind == Kind::strimzi_environment)
    return from_environment(provider, path, key);
  if (path.empty()) return not_provided(Resolution::missing, "write ${provider:path:key}");
  std::string allowed_path = path;
  if (!provider.allowed_paths.empty()) {
    const std::filesystem::path normal = normal_path(path);
    const auto contains_path = [&](const std::filesystem::path& allowed) {
      return std::mismatch(allowed.begin(), allowed.end(), normal.begin(), normal.end()).first ==
             allowed.end();
    };
    if (std::ranges::none_of(provider.allowed_paths, contains_path))
      return not_provided(Resolution::missing, "the provider's allowed.paths do not include it");
    allowed_path = normal.string();
  }
  return provider.kind == Kind::file ? from_file(allowed_path, key)
                                     : from_directory(allowed_path, key);
}

ResolvedValue ConfigProviders::from_environment(const Provider& provider, const std::string& path,
                                                const std::string& key) {
  // Strimzi's class ignores the path, and has no allowlist.
  if (provider.kind == Kind::environment) {
    if (!path.empty())
      return not_provided(Resolution::failed,
                          "EnvVarConfigProvider takes no path. Write ${provider:VARIABLE}");
    if (const Result<bool> allowed = provider.allowed_variables->fits(key); !allowed || !*allowed)
      return not_provided(Resolution::missing,
                          "the variable does not match the provider's allowlist.pattern");
  }
  const char* const value = !key.contains('=') ? std::getenv(key.c_str()) : nullptr;
  if (value == nullptr)
    return not_provided(Resolution::missing, "the environment variable is not set");
  return provided(value);
}

ResolvedValue ConfigProviders::from_file(const std::string& path, const std::string& key) {
  auto file = files_.find(path);
  if (file == files_.end() && files_.size() == kProviderFilesMax)
    return not_provided(Resolution::failed, "the configs refer to more than " +
                                                std::to_string(kProviderFilesMax) + " files");
  if (file == files_.end()) file = files_.emplace(path, read_provided_properties(path)).first;
  if (!file->second) return not_provided(Resolution::failed, file->second.error().message);
  const auto found = file->second->find(key);
  if (found == file->second->end())
    return not_provided(Resolution::missing, "the file does not set that key");
  return provided(found->second);
}

}  // namespace quokka
