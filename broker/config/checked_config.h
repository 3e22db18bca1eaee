// Loads a broker's properties file and its overrides, and collects all their errors and warnings.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/config_draft.h"
#include "broker/config/given_settings.h"

namespace quokka {

// The constructor makes the checks that need only the text of the configs. broker/check adds the
// problems of the files that the configs name. One thread owns the object.
class CheckedConfig {
 public:
  CheckedConfig(const std::string& path, const std::vector<std::string>& overrides);

  // False if the file cannot be read or parsed. There is then one error, and the draft is empty.
  bool was_read() const { return given_.has_value(); }
  ConfigDraft& draft() { return draft_; }
  const ConfigDraft& draft() const { return draft_; }

  // Adds a problem of the configs, unless it repeats an earlier one. Without a key, it belongs to
  // the first given key that its message names, preferably with the prefix of `listener`.
  void add(ConfigProblem problem, std::string_view listener = {});
  // Adds a problem whose cause is outside the properties file, such as an environment variable.
  void add_external(ConfigProblem problem);

  bool has_errors() const;
  // The errors and then the warnings, each in the order of the file. A message begins with its
  // place: "server.properties, line 7: ".
  std::vector<ConfigProblem> problems() const;
  // Requires that there are no errors.
  LoadedConfig loaded() const;

 private:
  struct Entry {
    ConfigProblem problem;
    bool is_external = false;
  };

  void add_remarks();
  void add_entry(Entry entry);

  std::optional<GivenSettings> given_;
  ConfigDraft draft_;
  std::vector<Entry> entries_;
  std::vector<std::string> not_acted_upon_;
};

}  // namespace quokka
