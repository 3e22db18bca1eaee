#include "broker/check/record_viewer_check.h"

#include <string>

#include "broker/config/record_viewer_config.h"
#include "coord/causes/setting_causes.h"

namespace quokka {

std::vector<ConfigProblem> record_viewer_problems(const ConfigDraft& draft) {
  const std::string enable_key = "quokka.admin.records.enable";
  const std::string password_key = "quokka.admin.records.password";
  const RecordViewerConfig viewer = record_viewer_config(draft.sources);
  if (!viewer.shows_records || draft.config.quokka_admin_port < 0 ||
      draft.rejected.contains(password_key))
    return {};
  if (!viewer.records_password.empty()) {
    if (viewer.records_password != draft.config.quokka_admin_password) return {};
    return {config_error(
        password_key,
        password_key + " must differ from quokka.admin.password, which monitoring systems know")};
  }
  if (const std::string security = client_security_of(draft.config); !security.empty())
    return {config_error(enable_key, enable_key + "=true needs " + password_key +
                                         ", because this broker has " + security +
                                         ". Set that password, or turn the records off")};
  if (!has_exposed_records(draft.sources.fixed)) return {};
  const Problem risk = risk_of_exposed_records({});
  return {config_warning(enable_key, risk.cause + " " + risk.advice)};
}

}  // namespace quokka
