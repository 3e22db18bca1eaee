#include "broker/insight/transaction_names.h"

#include <algorithm>
#include <utility>

#include "protocol/messages/describe_transactions.h"
#include "protocol/messages/list_transactions.h"

namespace quokka {
namespace {

// Supported since Apache Kafka 3.0.
constexpr int16_t kListTransactions = 0, kDescribeTransactions = 0;
// The timeout of ListTransactions and of DescribeTransactions. Together they must take less than
// Insight::kPatience, which is how long another broker waits for this one.
constexpr Duration kPatience = Duration::millis(500);

}  // namespace

void TransactionNames::look(BrokerClient& client, const std::vector<BrokerId>& brokers,
                            std::vector<OpenTransaction> open, Done done) {
  std::set<ProducerId> producers;
  for (const OpenTransaction& each : open) producers.insert(each.producer);
  const auto self = std::make_shared<TransactionNames>(client, std::move(open), std::move(done));
  const auto gathering = Gathering::begin(client.loop(), [self] {
    for (OpenTransaction& each : self->open_) each.all_have_answered = self->all_have_answered_;
    self->done_(std::move(self->open_));
  });
  if (client.settings().may_reach_kafka2) {
    self->all_have_answered_ = false;
  } else {
    for (const BrokerId each : brokers)
      self->list(each, {producers.begin(), producers.end()}, gathering);
  }
  gathering->all_are_asked();
}

void TransactionNames::list(BrokerId broker, const std::vector<ProducerId>& producers,
                            const std::shared_ptr<Gathering>& gathering) {
  ListTransactionsRequest request;
  request.producer_id_filters = producers;
  client_.send<ListTransactionsResponse>(
      broker, request, {kListTransactions, kPatience}, *gathering,
      [self = shared_from_this(), broker,
       gathering](const Result<Answer<ListTransactionsResponse>>& answer) {
        const bool has_answered = answer.ok() && answer->message.error_code == ErrorCode::NONE;
        self->all_have_answered_ = self->all_have_answered_ && has_answered;
        if (!has_answered) return;
        std::vector<std::string> ids;
        for (const auto& each : answer->message.transaction_states)
          ids.emplace_back(each.transactional_id);
        if (!ids.empty()) self->describe(broker, ids, *gathering);
      });
}

void TransactionNames::describe(BrokerId coordinator, const std::vector<std::string>& ids,
                                Gathering& gathering) {
  const std::vector<std::string_view> names(ids.begin(), ids.end());
  DescribeTransactionsRequest request;
  request.transactional_ids = names;
  client_.send<DescribeTransactionsResponse>(
      coordinator, request, {kDescribeTransactions, kPatience}, gathering,
      [self = shared_from_this()](const Result<Answer<DescribeTransactionsResponse>>& answer) {
        if (!answer) {
          self->all_have_answered_ = false;
          return;
        }
        for (const auto& told : answer->message.transaction_states) {
          const auto takes_part = [&told](const TopicPartition& partition) {
            return std::any_of(told.topics.begin(), told.topics.end(), [&](const auto& topic) {
              return topic.topic == partition.topic &&
                     std::find(topic.partitions.begin(), topic.partitions.end(),
                               partition.partition) != topic.partitions.end();
            });
          };
          for (OpenTransaction& each : self->open_) {
            if (each.producer != told.producer_id || !takes_part(each.partition)) continue;
            const std::optional<WallTime> began =
                told.transaction_start_time_ms > 0
                    ? std::optional(WallTime{told.transaction_start_time_ms})
                    : std::nullopt;
            each.coordinated = OpenTransaction::Coordinated{
                std::string(told.transactional_id), std::string(told.transaction_state), began,
                Duration::millis(told.transaction_timeout_ms)};
          }
        }
      });
}

}  // namespace quokka
