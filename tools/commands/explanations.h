// Requests the problems of a cluster and their causes. It sends DescribeCluster with a query in
// tagged fields, which Apache Kafka brokers ignore.
#pragma once

#include <set>

#include "coord/causes/problem.h"
#include "protocol/client/blocking_client.h"

namespace quokka {

struct Explanations {
  bool are_told = false;  // false if no broker supports such queries
  Problems problems;
};
// Returns the settings with a short request timeout, because a user is waiting and a broker may
// hang.
BlockingClientSettings impatient(BlockingClientSettings settings);
// The first broker that supports the query responds for the whole cluster. Fails if the metadata
// request fails, and with INVALID_REQUEST if the query is invalid.
Result<Explanations> ask_why(BlockingClient& client, const Question& question);

}  // namespace quokka
