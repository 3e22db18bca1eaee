// What is wrong with a cluster, since when, why, and what to do about it. The functions of this
// folder find it out from facts that others have gathered. PURE.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/function.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/time.h"

namespace quokka {

enum class Severity : int8_t {
  error = 0,    // clients are refused, or data is in danger
  warning = 1,  // somebody should look at it
  notice = 2,   // it is as it should be, and this is why
};
std::string_view name(Severity severity);  // "error"

struct Problem {
  std::string kind;  // for programs: "under-replicated"
  Severity severity = Severity::warning;
  std::string subject;  // "orders-3", "group billing", "client reports", "broker 2"
  std::optional<WallTime> since;
  std::string cause;   // sentences that name brokers, members and clients
  std::string advice;  // what to do; "" if there is nothing to do

  bool operator==(const Problem&) const = default;
};
using Problems = std::vector<Problem>;

// Worst first. What several brokers tell in the same words is kept once.
void put_in_order(Problems& problems);

// What somebody asks about. Without any name: whatever is wrong now.
struct Question {
  std::optional<std::string> topic;
  std::optional<PartitionIndex> partition;  // with a topic only
  std::optional<std::string> group;
  std::optional<std::string> client;  // a client id, a user or an address

  bool is_about_everything() const { return !topic && !group && !client; }
  bool includes(const TopicPartition& asked) const {
    return topic == asked.topic && (!partition || partition == asked.partition);
  }
  bool operator==(const Question&) const = default;
};
// As the query of a URL, "topic=orders&partition=3", with names encoded. INVALID_REQUEST names what
// cannot be asked.
Result<Question> parse_question(std::string_view query);
std::string query_of(const Question& question);

// Whether a broker tells what it knows itself, or asks the others too.
enum class ExplainScope : uint8_t { broker, cluster };

// Finds the answers. Implemented by Insight; handlers and pages ask.
class Explainer {
 public:
  virtual ~Explainer() = default;
  // Any thread; `done` is called once, on any thread.
  virtual void explain(Question question, ExplainScope scope, Function<void(Problems)> done) = 0;
};

// "broker 2", "brokers 1, 2 and 5".
std::string brokers_text(const std::vector<BrokerId>& brokers);
// "a, b and c"; of more than `shown_max` the first ones and the number of the others.
std::string list_text(const std::vector<std::string>& words, size_t shown_max = 10);
// "45 s", "12 min", "5 h", "3 days".
std::string duration_text(Duration duration);
// "2026-11-21T11:50:00Z"
std::string time_text(WallTime time);

}  // namespace quokka
