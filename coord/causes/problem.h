// A Problem describes what is wrong with a cluster, since when, why, and how to fix it. The
// functions in this folder derive problems from facts that their callers have gathered. PURE.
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
#include "protocol/base/unit_text.h"

namespace quokka {

enum class Severity : int8_t {
  error = 0,    // client requests fail, or data is at risk
  warning = 1,  // an operator should investigate
  notice = 2,   // explains behavior that is expected
};
std::string_view name(Severity severity);  // "error"

struct Problem {
  std::string kind;  // machine-readable, such as "under-replicated"
  Severity severity = Severity::warning;
  std::string subject;  // "orders-3", "group billing", "client reports", "broker 2"
  std::optional<WallTime> since;
  std::string cause;   // sentences that name brokers, members and clients
  std::string advice;  // what to do; "" if there is nothing to do

  bool operator==(const Problem&) const = default;
};
using Problems = std::vector<Problem>;

// Sorts by severity, worst first, and removes duplicates that several brokers have reported.
void put_in_order(Problems& problems);

// Selects the topic, group or client to explain. With no field set, it selects all current
// problems.
struct Question {
  std::optional<std::string> topic;
  std::optional<PartitionIndex> partition;  // only valid together with `topic`
  std::optional<std::string> group;
  std::optional<std::string> client;  // a client id, a user or an address
  // With `group`: the subsystems of one broker report their figures about the group, as notices
  // that a program reads. The reader skips the kinds that it does not know.
  bool wants_figures = false;
  // Identifies a run of `quokka confirm-restore`, whose plan needs current configs. It is not part
  // of the text form, because earlier releases reject unknown parameters.
  int64_t plan_id = 0;

  bool is_about_everything() const { return !topic && !group && !client; }
  bool includes(const TopicPartition& asked) const {
    return topic == asked.topic && (!partition || partition == asked.partition);
  }
  bool operator==(const Question&) const = default;
};
// The text form is a URL query with encoded names, such as "topic=orders&partition=3".
// INVALID_REQUEST names the invalid parameter.
Result<Question> parse_question(std::string_view query);
std::string query_of(const Question& question);

// Whether a broker reports only its own findings, or also queries the other brokers.
enum class ExplainScope : uint8_t { broker, cluster };

// Finds the problems that match a Question. Insight implements it; request handlers and HTTP pages
// call it.
class Explainer {
 public:
  virtual ~Explainer() = default;
  // Any thread; `done` is called once, on any thread.
  virtual void explain(Question question, ExplainScope scope, Function<void(Problems)> done) = 0;
};

// "broker 2", "brokers 1, 2 and 5".
std::string brokers_text(const std::vector<BrokerId>& brokers);
// "a, b and c". A list longer than `shown_max` ends with the number of omitted words.
std::string list_text(const std::vector<std::string>& words, size_t shown_max = 10);

}  // namespace quokka
