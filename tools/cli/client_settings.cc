#include "tools/cli/client_settings.h"

#include <algorithm>
#include <vector>

#include "protocol/client/client_security.h"
#include "protocol/client/name_resolver.h"
#include "protocol/client/waiting_loop.h"

namespace quokka {
namespace {

constexpr Duration kPatience = Duration::seconds(2);  // with the other names, when one has an address

// Names are looked up again for every connection; one that is wrong is better said at once than after a minute of attempts.
void leave_out_unknown(std::vector<HostPort>& servers) {
  WaitingLoop loop;
  NameResolver names(loop);
  std::vector<bool> is_unknown(servers.size());
  size_t waiting = servers.size();
  bool is_one_known = false;
  for (size_t i = 0; i < servers.size(); ++i) {
    names.resolve(servers[i].host, [&, i](Result<Addresses> found) {
      --waiting;
      is_unknown[i] = !found.ok();
      is_one_known = is_one_known || found.ok();
      if (!found.ok()) warn("Couldn't resolve server " + servers[i].str() + " from bootstrap.servers: " + found.error().message);
    });
  }
  loop.run_until([&] { return waiting == 0 || is_one_known; });
  loop.run_until([&] { return waiting == 0; }, kPatience);
  size_t at = 0;
  std::erase_if(servers, [&](const HostPort&) { return is_unknown[at++]; });
}

}  // namespace

Result<BlockingClientSettings> client_settings(const std::string& servers, const Properties& properties, const std::string& client_id) {
  BlockingClientSettings settings;
  auto parsed = parse_servers(servers);
  if (!parsed.ok()) return parsed.error();
  settings.servers = std::move(*parsed);
  settings.client_id = client_id;
  set_text(properties, "client.id", settings.client_id);
  Result<ClientSecurity> security = client_security(properties);
  if (!security) return security.error();
  settings.tls = std::move(security->tls);
  settings.login = std::move(security->login);
  settings.tokens = std::move(security->tokens);
  for (const auto& [key, duration] : {std::pair{"request.timeout.ms", &settings.request_timeout},
                                      std::pair{"default.api.timeout.ms", &settings.api_timeout},
                                      std::pair{"retry.backoff.ms", &settings.retry_backoff}}) {
    if (Status status = set_millis(properties, key, *duration); !status.ok()) return status.error();
  }
  leave_out_unknown(settings.servers);
  if (settings.servers.empty()) {
    return Error{ErrorCode::INVALID_CONFIG, "No resolvable bootstrap urls given in bootstrap.servers: " + servers};
  }
  return settings;
}

}  // namespace quokka
