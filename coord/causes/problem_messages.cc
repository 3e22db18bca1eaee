#include "coord/causes/problem_messages.h"

#include <algorithm>

namespace quokka {
namespace {

std::string_view shortened(std::string_view text) {
  return text.substr(0, static_cast<size_t>(kTextBytesMax));
}

}  // namespace

DescribeClusterResponse::Problem message_of(const Problem& problem) {
  return {problem.kind,
          static_cast<int8_t>(problem.severity),
          shortened(problem.subject),
          problem.since ? problem.since->ms : -1,
          shortened(problem.cause),
          shortened(problem.advice)};
}

Problem problem_of(const DescribeClusterResponse::Problem& message) {
  Problem problem;
  problem.kind = message.kind;
  problem.severity = static_cast<Severity>(std::clamp<int8_t>(message.severity, 0, 2));
  problem.subject = message.subject;
  if (message.since_ms >= 0) problem.since = WallTime{message.since_ms};
  problem.cause = message.cause;
  problem.advice = message.advice;
  return problem;
}

}  // namespace quokka
