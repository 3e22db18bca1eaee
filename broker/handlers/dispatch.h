// Which APIs this broker serves, in which versions, and who handles them. What is not in the table is not listed in ApiVersions.
#pragma once

#include <cstdint>
#include <set>
#include <span>

#include "broker/request/call.h"
#include "broker/subsystem/services.h"
#include "protocol/messages/api_table.h"

namespace quokka {

// Who may send a request.
enum class Callers : uint8_t {
  clients,  // and brokers
  brokers,  // refused from listeners that are not the brokers' own
};
// What a request counts against, beside the time that it takes (request_percentage). For exemptions see quota_exemption.h.
enum class QuotaUse : uint8_t {
  time_only,
  produced_bytes,  // producer_byte_rate
  fetched_bytes,   // consumer_byte_rate, which the handler charges: only the answer tells how many
  mutations,       // controller_mutation_rate, which the handler charges (mutation_quota.h)
};

struct HandledApi {
  ApiKey key;
  void (*handle)(Services&, CallPtr);
  Callers callers = Callers::clients;
  QuotaUse quota = QuotaUse::time_only;

  // All versions of api_table.
  int16_t version_min() const;
  int16_t version_max() const;
};

// Ascending by key.
std::span<const HandledApi> handled_apis();
// The keys of all, and of those that are served before the controller has told this broker about the cluster: what brokers ask of each other, for
// that is how it learns of it, ApiVersions, and logins.
std::set<int16_t> handled_keys();
std::set<int16_t> keys_served_first();

class Dispatch final : public CallHandler {
 public:
  explicit Dispatch(Services& services);
  void on_call(CallPtr call) override;

 private:
  void handle_with_quotas(const HandledApi& api, CallPtr call);

  Services& services_;
  ClientQuotas& quotas_;
};

}  // namespace quokka
