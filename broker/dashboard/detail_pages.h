// The JSON behind the dashboard's pages for one topic or broker: /api/topic, /api/broker and
// /api/records.
#pragma once

#include <map>
#include <string>

#include "broker/admin/admin_endpoint.h"
#include "broker/dashboard/cluster_queries.h"
#include "broker/dashboard/records_page.h"

namespace quokka {

// Passes requests from the thread of the HTTP port to the loop, where the pages gather their facts
// from all brokers. The broker owns it. The ports must outlive it, and the loop and the pool must
// have stopped when it is destroyed.
class DetailPages {
 public:
  // The size of the pool. A full queue would block the loop, so its limit is far above the number
  // of HTTP connections.
  static constexpr int kThreads = 2;
  static constexpr size_t kQueueMax = 100'000;

  DetailPages(const PagePorts& ports, const LinkSettings& link)
      : queries_(ports, link),
        records_(queries_, record_viewer_config(ports.configuration.get()->sources)) {}

  void add_to(std::map<std::string, AdminEndpoint::Page>& pages,
              std::map<std::string, AdminEndpoint::PrivatePage>& private_pages);

 private:
  AdminAnswer on_loop(Function<void(const std::shared_ptr<LateAnswer>&)> serve);

  ClusterQueries queries_;
  RecordsPage records_;
};

}  // namespace quokka
