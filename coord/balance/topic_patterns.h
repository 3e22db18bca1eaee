// Selects topics by the names and regular expressions that an operator has given. PURE.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "coord/balance/cluster_load.h"
#include "protocol/base/result.h"

namespace quokka {

// Returns the indexes of the matching topics, which must be sorted by name. A pattern that is the
// name of a topic selects only that topic, although a dot in it would match any character.
// INVALID_REQUEST names a pattern that is invalid or takes too long.
Result<std::vector<size_t>> select_topics(const std::vector<TopicLoad>& topics,
                                          const std::vector<std::string>& patterns);

}  // namespace quokka
