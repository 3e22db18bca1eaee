#include "broker/admin/health_port.h"

#include <map>
#include <utility>

namespace quokka {

std::unique_ptr<AdminEndpoint> make_health_port(const std::string& host, uint16_t port,
                                                std::function<bool()> is_ready,
                                                std::function<bool()> is_serving) {
  static constexpr const char* kText = "text/plain; charset=utf-8";
  std::map<std::string, AdminEndpoint::Page> pages;
  pages["/health/live"] = [](const std::string&) { return AdminAnswer{200, kText, "live\n"}; };
  pages["/health/ready"] = [is_ready = std::move(is_ready)](const std::string&) {
    return is_ready() ? AdminAnswer{200, kText, "ready\n"} : AdminAnswer{503, kText, "not ready\n"};
  };
  pages["/health/serving"] = [is_serving = std::move(is_serving)](const std::string&) {
    return is_serving() ? AdminAnswer{200, kText, "serving\n"}
                        : AdminAnswer{503, kText, "not ready\n"};
  };
  AdminSettings settings;
  settings.host = host;
  settings.port = port;
  settings.is_health_port = true;
  // Idle connections must give up their places soon, because a rejected probe restarts the broker.
  settings.request_timeout = Duration::seconds(3);
  return std::make_unique<AdminEndpoint>(std::move(settings), std::move(pages));
}

}  // namespace quokka
