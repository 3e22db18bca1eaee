#include "broker/peers/authentication_finding.h"

#include <fmt/core.h>

#include <string>

namespace quokka {
namespace {

constexpr char kAuthenticationFails[] = "authentication-fails";

}  // namespace

Problem explain_failed_authentication(BrokerId client, BrokerId server, const Error& error) {
  const std::string cause = error.message + (error.message.ends_with('.') ? "" : ".");
  // This finding does not name the server, so that those about all servers become one.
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
          brokers_text({server}),
          std::nullopt,
          fmt::format("Broker {} cannot authenticate to broker {}: {}", client.value, server.value,
                      cause),
          "Check the inter-broker passwords and certificates of both brokers. They retry by "
          "themselves."};
}

bool is_failed_authentication(const Problem& problem, BrokerId client, BrokerId server) {
  return problem.kind == kAuthenticationFails &&
         problem.cause.starts_with(fmt::format("Broker {} ", client.value)) &&
         (problem.subject == brokers_text({server}) || problem.subject == brokers_text({client}));
}

}  // namespace quokka
