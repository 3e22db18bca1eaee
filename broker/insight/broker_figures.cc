#include "broker/insight/broker_figures.h"

#include <memory>
#include <utility>

#include "broker/request/gathering.h"
#include "protocol/base/bytes.h"
#include "protocol/client/typed_call.h"
#include "protocol/messages/describe_log_dirs.h"

namespace quokka {
namespace {

constexpr int16_t kDescribeLogDirs = 2;  // supported since Apache Kafka 2.6

BrokerFigures figures_of(BrokerId broker, const DescribeLogDirsResponse& response) {
  BrokerFigures told{broker, std::string(text_of(response.history)), {}};
  for (const auto& each : response.busiest_topics)
    told.busiest_topics.push_back({std::string(each.topic), each.records, each.bytes});
  return told;
}

}  // namespace

void ask_figures(Loop& loop, BrokerLinks& links, const std::vector<BrokerId>& others,
                 BrokerFigures own, WallTime after, Duration patience,
                 Function<void(const std::vector<BrokerFigures>&)> done) {
  const auto told = std::make_shared<std::vector<BrokerFigures>>();
  told->push_back(std::move(own));
  const auto gathering =
      Gathering::begin(loop, [told, done = std::move(done)]() mutable { done(*told); });
  DescribeLogDirsRequest request;
  request.history_after_ms = after.ms;
  using Response = Result<Answer<DescribeLogDirsResponse>>;
  for (const BrokerId broker : others) {
    ClientConnection* connection = links.to(broker);
    if (connection == nullptr) continue;
    send<DescribeLogDirsResponse>(
        *connection, request, kDescribeLogDirs, patience,
        gathering->expect<Response>([told, broker](const Response& answer) {
          if (answer && !answer->message.history.empty())
            told->push_back(figures_of(broker, answer->message));
        }));
  }
  gathering->all_are_asked();
}

}  // namespace quokka
