// Measures one authorization check among 100,000 ACLs: all literal, all prefixed, and half of each.
#include <benchmark/benchmark.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/security/authorizer.h"

namespace quokka {
namespace {

constexpr int kRules = 100'000;
constexpr int kAsked = 1'000;  // the number of topics that are checked in turn

std::string team(int i) { return "User:CN=team-" + std::to_string(i % 500) + ",O=example"; }
std::string topic(int i) {
  return "team-" + std::to_string(i % 500) + ".orders-" + std::to_string(i);
}

std::unique_ptr<Authorizer> authorizer_with(int64_t prefixes_in_ten) {
  std::vector<Authorizer::Change> rules;
  for (int i = 0; i < kRules; ++i) {
    const PatternKind kind =
        i % 10 < prefixes_in_ten ? PatternKind::prefixed : PatternKind::literal;
    rules.push_back({{ResourceType::topic, kind, topic(i)},
                     {{team(i), "*", Operation::write, Permission::allow}}});
  }
  auto authorizer = std::make_unique<Authorizer>(
      Authorizer::Settings{.enabled = true, .super_users = {"User:broker"}});
  authorizer->replace_all(rules);
  return authorizer;
}

void check(benchmark::State& state) {
  const std::unique_ptr<Authorizer> authorizer = authorizer_with(state.range(0));
  std::vector<Authorizer::Client> clients;
  std::vector<std::string> topics;
  for (int i = 0; i < kAsked; ++i) {
    clients.push_back({team(i * 97), "10.0.0.1"});
    topics.push_back(topic(i * 97));
  }
  size_t i = 0;
  for (auto _ : state) {
    i = i + 1 == kAsked ? 0 : i + 1;
    if (!authorizer->allows(clients[i], Operation::write, ResourceType::topic, topics[i],
                            Authorizer::Purpose::access))
      state.SkipWithError("a rule was not found");
  }
}
// The argument is the number of prefixed ACLs in ten.
BENCHMARK(check)->Arg(0)->Arg(5)->Arg(10);

}  // namespace
}  // namespace quokka
