#include "coord/audit/change_audit.h"

#include "protocol/base/log.h"

namespace quokka {

void audit_request(std::string_view change, const Requester& requester) {
  log_info("{}. Requested by {} from {} with client id {}", change,
           audit_quoted(requester.principal), requester.address, audit_quoted(requester.client_id));
}

void audit_observation(std::string_view change, std::string_view origin) {
  log_info("{}. {}", change, origin);
}

bool is_auditing_changes() { return log_level("audit") <= LogLevel::info; }

std::string audit_quoted(std::string_view text) {
  std::string quoted = "\"";
  for (const char c : text.substr(0, kAuditedTextBytesMax)) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += c;
  }
  quoted += '"';
  if (text.size() > kAuditedTextBytesMax) quoted += fmt::format("... ({} bytes)", text.size());
  return quoted;
}

}  // namespace quokka
