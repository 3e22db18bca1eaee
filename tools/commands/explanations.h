// Asks a cluster what is wrong and why: DescribeCluster with a question, which brokers of Apache
// Kafka pass over.
#pragma once

#include <set>

#include "coord/causes/problem.h"
#include "protocol/client/blocking_client.h"

namespace quokka {

struct Explanations {
  bool are_told = false;  // false: no broker answers such questions
  Problems problems;
};
// The same settings for somebody who waits for an answer, although a broker may hang.
BlockingClientSettings impatient(BlockingClientSettings settings);
// The first broker that tells answers for the whole cluster. Errors: those of metadata, and
// INVALID_REQUEST for the question.
Result<Explanations> ask_why(BlockingClient& client, const Question& question);

}  // namespace quokka
