#include "broker/dashboard/detail_pages.h"

#include <memory>
#include <utility>

#include "broker/dashboard/broker_page.h"
#include "broker/dashboard/topic_page.h"

namespace quokka {

AdminAnswer DetailPages::on_loop(Function<void(const std::shared_ptr<LateAnswer>&)> serve) {
  const auto response = std::make_shared<LateAnswer>();
  queries_.ports().loop.post([response, serve = std::move(serve)]() mutable { serve(response); });
  return {.body = "", .late = response};
}

void DetailPages::add_to(std::map<std::string, AdminEndpoint::Page>& pages,
                         std::map<std::string, AdminEndpoint::PrivatePage>& private_pages) {
  pages["/api/topic"] = [this](const std::string& query) {
    return on_loop([this, query](const auto& response) {
      serve_topic_page(queries_, records_.access(), query, response);
    });
  };
  pages["/api/broker"] = [this](const std::string& query) {
    return on_loop(
        [this, query](const auto& response) { serve_broker_page(queries_, query, response); });
  };
  private_pages["/api/records"] = [this](const AdminRequest& request) {
    return on_loop([this, request](const auto& response) { records_.serve(request, response); });
  };
}

}  // namespace quokka
