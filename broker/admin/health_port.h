// The HTTP port for the probes of containers (quokka.health.port).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "broker/admin/admin_endpoint.h"

namespace quokka {

// Returns an endpoint that serves only /health/live, /health/ready and /health/serving, over plain
// HTTP and to everyone, so its responses reveal nothing else. The caller starts it. The two
// functions run on the endpoint's thread and must not block.
std::unique_ptr<AdminEndpoint> make_health_port(const std::string& host, uint16_t port,
                                                std::function<bool()> is_ready,
                                                std::function<bool()> is_serving);

}  // namespace quokka
