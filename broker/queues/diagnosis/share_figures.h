// The figures of a share group that partition leaders report to the broker that serves a page or an
// explanation.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "coord/causes/problem.h"

namespace quokka {

// One share partition. The counts are those since its leader loaded it.
struct ShareFigures {
  int64_t sessions = 0, in_flight = 0;
  int64_t delivered = 0, redelivered = 0, accepted = 0, released = 0, rejected = 0;
  int64_t lock_timeouts = 0, given_up = 0, dead_letters = 0;
  int64_t skipped = 0;  // by share.auto.offset.reset=latest

  bool operator==(const ShareFigures&) const = default;
};

// The names of the figures between brokers and in /api/group.
inline constexpr std::pair<std::string_view, int64_t ShareFigures::*> kShareFigureNames[] = {
    {"sessions", &ShareFigures::sessions},   {"in_flight", &ShareFigures::in_flight},
    {"delivered", &ShareFigures::delivered}, {"redelivered", &ShareFigures::redelivered},
    {"accepted", &ShareFigures::accepted},   {"released", &ShareFigures::released},
    {"rejected", &ShareFigures::rejected},   {"lock_timeouts", &ShareFigures::lock_timeouts},
    {"given_up", &ShareFigures::given_up},   {"dead_letters", &ShareFigures::dead_letters},
    {"skipped", &ShareFigures::skipped}};

// A partition is missing if its leader did not respond. One that is not loaded has zeros.
using ShareFiguresByPartition = std::map<TopicPartition, ShareFigures>;

// DescribeCluster has no free tag, so the figures travel as notices in the response to a Question
// with `wants_figures`. The subject is the topic. Readers skip names that they do not know.
//
//   cause := "partition=" number ("," name "=" number)*
Problem notice_of_figures(const TopicPartition& partition, const ShareFigures& figures);
// nullopt if `notice` is something else.
std::optional<std::pair<TopicPartition, ShareFigures>> figures_in(const Problem& notice);

}  // namespace quokka
