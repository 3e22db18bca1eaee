// Logs administrative changes, such as those of topics, configs and ACLs, with the logger "audit".
// Call these functions only after the change has succeeded. Any thread may call them.
#pragma once

#include <string>
#include <string_view>

namespace quokka {

// The client that asked for a change.
struct Requester {
  std::string principal, address, client_id;
};

// `change` is a sentence without its full stop. It must not contain a secret.
void audit_request(std::string_view change, const Requester& requester);
// For a change whose requester this broker does not know. `origin` says where it came from.
inline constexpr std::string_view kReadFromZookeeper = "Read from ZooKeeper";
void audit_observation(std::string_view change, std::string_view origin = kReadFromZookeeper);

// Returns false if the level of the logger suppresses these lines.
bool is_auditing_changes();

// Quotes a name or value that a client chose, so that it cannot pass for another part of the line.
// Text beyond kAuditedTextBytesMax is replaced by the total size.
inline constexpr size_t kAuditedTextBytesMax = 500;
std::string audit_quoted(std::string_view text);

}  // namespace quokka
