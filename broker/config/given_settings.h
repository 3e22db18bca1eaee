// The settings that a broker is started with: its properties file and the --override arguments, and where each of them was written.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "broker/config/config_problem.h"
#include "broker/config/provided_values.h"
#include "protocol/base/properties.h"
#include "protocol/base/result.h"

namespace quokka {

class GivenSettings {
 public:
  // INVALID_CONFIG names the file that cannot be read, the line that cannot be parsed, or the override without a key.
  static Result<GivenSettings> read(const std::string& path, const std::vector<std::string>& overrides);

  // With the values of config providers, and without the empty places in lists ("delete,") that templates leave.
  const Properties& values() const { return values_; }
  const ProvidedValues& provided() const { return provided_; }

  // The first given key that a message names, or "". A key with the prefix of `listener` is preferred.
  std::string key_named_in(std::string_view message, std::string_view listener) const;
  // The line that sets the key. A key that the file does not set comes after all lines.
  int line_of(const std::string& key) const;
  // A problem of these settings, completed for the person who wrote them: the place of its key, and for an error what is allowed if it does
  // not say so, or a misspelled key that was probably meant.
  ConfigProblem explained(ConfigProblem problem) const;
  // A warning for each setting that probably does not mean what was intended: a key that is set twice, quotes, comments, `~` and variables.
  std::vector<ConfigProblem> remarks() const;

 private:
  std::string place_of(const std::string& key) const;  // "server.properties, line 7"
  const std::string& as_written(const std::string& key) const;

  Properties values_;
  ProvidedValues provided_;
  std::string path_;
  PropertyLines lines_;
  Properties overrides_;
};

}  // namespace quokka
