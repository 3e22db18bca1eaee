#include "broker/dashboard/balance_page.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "broker/dashboard/page_format.h"
#include "coord/balance/balance_json.h"

namespace quokka {

AdminAnswer balance_page(Balancer& balancer, Pool& pool, const std::string& query) {
  PageQuery parameters(query);
  const size_t limit = parameters.limit(BalanceReport::kListedMax, BalanceReport::kListedMax);
  if (!parameters.error().empty()) return error_page(400, parameters.error());
  const auto late = std::make_shared<LateAnswer>();
  balancer.ask_controller(BalanceQuery::status, [late, limit, &pool](Result<BalanceReport> status) {
    if (!status)
      return late->set(error_page(status.code() == ErrorCode::UNSUPPORTED_VERSION ? 501 : 503,
                                  status.error().message));
    // Formatting thousands of moves would delay the coordination loop.
    pool.run([late, limit, report = *std::move(status)]() mutable {
      // Only the first moves are printed, so those that need attention come first.
      std::stable_partition(report.moves.begin(), report.moves.end(),
                            [](const MoveReport& each) { return !each.stall.empty(); });
      report.moves.resize(std::min(report.moves.size(), limit));
      report.blocked.resize(std::min(report.blocked.size(), limit));
      late->set(json_page(json_of(report)));
    });
  });
  return {.body = "", .late = late};
}

}  // namespace quokka
