#include "broker/queues/state/share_state_calls.h"

#include <atomic>
#include <set>

namespace quokka {

void run_share_state_operations(ShareCoordinator& coordinator,
                                std::vector<ShareStateOperation> operations,
                                Function<void(ShareStateResults)> done) {
  if (operations.empty()) return done({});
  // Each thread writes only its own result, and the last one sees all of them.
  struct Gathered {
    ShareStateResults results;
    std::atomic<size_t> left{0};
    Function<void(ShareStateResults)> done;
  };
  const auto gathered = std::make_shared<Gathered>();
  gathered->results.resize(operations.size(), ShareState());
  gathered->left = operations.size();
  gathered->done = std::move(done);
  std::set<std::pair<Uuid, PartitionIndex>> seen;
  for (size_t i = 0; i < operations.size(); ++i) {
    ShareStateOperation& operation = operations[i];
    ShareStateShard::Done report = [gathered, i](Result<ShareState> result) {
      gathered->results[i] = std::move(result);
      if (--gathered->left == 0) gathered->done(std::move(gathered->results));
    };
    if (const Status valid = validate(operation); !valid)
      report(valid.error());
    else if (!seen.emplace(operation.key.topic_id, operation.key.partition).second)
      report(invalid_request("The request names this partition more than once."));
    else if (const auto partition = coordinator.partition_of(operation.key))
      coordinator.run(*partition, std::make_shared<const ShareStateOperation>(std::move(operation)),
                      std::move(report));
    else
      report(Error{ErrorCode::NOT_COORDINATOR, "The broker does not know __share_group_state."});
  }
}

}  // namespace quokka
