// Converts problems to and from their wire format. DescribeCluster carries them between brokers and
// to `quokka explain`.
#pragma once

#include "coord/causes/problem.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {

// The result borrows the strings of `problem`. Strings that exceed the protocol's limit are
// truncated.
DescribeClusterResponse::Problem message_of(const Problem& problem);
Problem problem_of(const DescribeClusterResponse::Problem& message);

}  // namespace quokka
