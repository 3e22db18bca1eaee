// Formats the result of `quokka-broker --check`. No secret appears in either form.
#pragma once

#include <string>

#include "broker/config/checked_config.h"

namespace quokka {

// One line for each problem, and a last line with their numbers. `path` names the properties file.
std::string check_report(const CheckedConfig& checked, const std::string& path);

// One line with a JSON object, which `quokka preflight` reads. docs/guides/configuration.md lists
// its members. A member that cannot be computed because of an error is null.
std::string check_report_json(const CheckedConfig& checked);

}  // namespace quokka
