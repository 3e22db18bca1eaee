#include "broker/peers/authentication_finding.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>

namespace quokka {
namespace {

constexpr char kAuthenticationFails[] = "authentication-fails";

std::string pair_text(BrokerId one, BrokerId other) {
  return brokers_text({std::min(one, other), std::max(one, other)});
}

}  // namespace

Problem explain_failed_authentication(BrokerId client, BrokerId server, const Error& error) {
  const std::string cause = error.message + (error.message.ends_with('.') ? "" : ".");
  // The server is left out, so that equal findings for several servers are merged.
  if (error.authentication == AuthenticationFailure::no_credential)
    return {kAuthenticationFails,
            Severity::error,
            brokers_text({client}),
            std::nullopt,
            fmt::format("Broker {} cannot authenticate to other brokers, so it cannot replicate, "
                        "and writes with acks=all may wait or fail. It has {}",
                        client.value, cause),
            "Check the identity provider or KDC, and this broker's client secret or keytab. An "
            "outage of the issuer affects the other brokers too. The broker retries by itself."};
  return {kAuthenticationFails,
          Severity::error,
          pair_text(client, server),
          std::nullopt,
          fmt::format("Broker {} cannot authenticate to broker {}: {}", client.value, server.value,
                      cause),
          "Check the inter-broker credentials of both brokers. The brokers retry by "
          "themselves."};
}

Problem explain_unasked_brokers(BrokerId client) {
  return {kAuthenticationFails,
          Severity::warning,
          "other brokers",
          std::nullopt,
          fmt::format("This report is incomplete. It lacks the findings of the brokers to which "
                      "broker {} cannot authenticate.",
                      client.value),
          "Request /explain on their HTTP ports. If the identity provider or KDC is down, avoid "
          "restarts, because a restarted broker serves no clients."};
}

bool is_failed_authentication(const Problem& problem, BrokerId client, BrokerId server) {
  return problem.kind == kAuthenticationFails && (problem.subject == pair_text(client, server) ||
                                                  problem.subject == brokers_text({client}));
}

}  // namespace quokka
