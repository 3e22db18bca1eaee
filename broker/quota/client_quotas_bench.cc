// Measures the cost of the quota lookup per request with 10,000 quotas on users, on client ids, or
// on pairs of both.
#include <benchmark/benchmark.h>

#include <memory>
#include <string>
#include <vector>

#include "broker/quota/client_quotas.h"

namespace quokka {
namespace {

constexpr int kQuotas = 10'000;
constexpr int kClients = 1'000;  // the clients take turns sending requests

enum Set { none, users, client_ids, both, all_three };

std::string user_name(int i) { return "CN=service-" + std::to_string(i) + ",O=example"; }
std::string client_name(int i) { return "orders-service-producer-" + std::to_string(i); }

std::unique_ptr<ClientQuotas> quotas_with(int64_t set) {
  auto quotas = std::make_unique<ClientQuotas>();
  const znodes::ConfigMap limits{{"producer_byte_rate", "1000000000000"},
                                 {"request_percentage", "1000000"}};
  for (int i = 0; i < kQuotas; ++i) {
    const int64_t kind = set == all_three ? 1 + i % 3 : set;
    if (kind == users) quotas->set(*znode_of({{"user", user_name(i)}}), limits);
    if (kind == client_ids) quotas->set(*znode_of({{"client-id", client_name(i)}}), limits);
    if (kind == both)
      quotas->set(*znode_of({{"user", user_name(i)}, {"client-id", client_name(i)}}), limits);
  }
  return quotas;
}

void charge(benchmark::State& state) {
  static std::unique_ptr<ClientQuotas> quotas;
  if (state.thread_index() == 0) quotas = quotas_with(state.range(0));
  std::vector<std::string> user_names, client_names;
  for (int i = 0; i < kClients; ++i) {
    user_names.push_back(user_name(i * 7));
    client_names.push_back(client_name(i * 7));
  }
  MonoTime now{1'000'000};
  size_t i = static_cast<size_t>(state.thread_index()) * kClients / 2;
  for (auto _ : state) {
    i = i + 1 == kClients ? 0 : i + 1;
    now = now + Duration::micros(1);
    benchmark::DoNotOptimize(
        quotas->charge(QuotaKind::produce, user_names[i], client_names[i], 1000, now));
  }
}
// The argument selects the quotas: none, users, client ids, pairs of both, or a third of each.
BENCHMARK(charge)->DenseRange(none, all_three)->ThreadRange(1, 2);

}  // namespace
}  // namespace quokka
