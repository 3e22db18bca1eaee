// A temporary directory for the files that a test's configs name.
#pragma once

#include <stdlib.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>

namespace quokka {

// The destructor removes the directory.
class ConfigFiles {
 public:
  ConfigFiles() {
    char name[] = "/tmp/quokka-configs-XXXXXX";
    directory_ = ::mkdtemp(name);
  }
  ~ConfigFiles() { std::filesystem::remove_all(directory_); }
  ConfigFiles(const ConfigFiles&) = delete;
  ConfigFiles& operator=(const ConfigFiles&) = delete;

  const std::string& directory() const { return directory_; }

  // Creates the parent directories too, and returns the path. "@" in the text is the directory.
  std::string write(const std::string& name, std::string_view text) const {
    const std::filesystem::path path = directory_ + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path, std::ios::binary) << expanded(text);
    return path;
  }

  std::string expanded(std::string_view text) const {
    std::string whole;
    for (const char each : text) whole += each == '@' ? directory_ : std::string(1, each);
    return whole;
  }

  // The inverse of expanded(), for messages.
  std::string shortened(std::string text) const {
    for (size_t at = text.find(directory_); at != std::string::npos; at = text.find(directory_))
      text.replace(at, directory_.size(), "@");
    return text;
  }

 private:
  std::string directory_;
};

// Declares Kafka's three providers as env, file and dir, in one line each after the list.
inline constexpr const char* kThreeProviders =
    "config.providers=env,file,dir\n"
    "config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
    "config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n"
    "config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider\n";

}  // namespace quokka
