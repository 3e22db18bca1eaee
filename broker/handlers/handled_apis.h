// The table of the APIs that this broker serves, with the handler, authorization, allowed senders
// and quota of each. The table is constant, and any thread may read it.
#pragma once

#include <cstdint>
#include <set>
#include <span>

#include "broker/request/call.h"
#include "broker/security/access_policy.h"
#include "protocol/messages/api_table.h"

namespace quokka {

class Services;

// The senders that an API accepts, regardless of ACLs.
enum class Callers : uint8_t {
  clients,  // Brokers are accepted too.
  brokers,  // A listener that does not accept inter-broker requests closes the connection.
};

// The quota that a request counts against, in addition to request_percentage.
// broker/security/quota_exemption.h has the exemptions.
enum class QuotaUse : uint8_t {
  time_only,
  produced_bytes,  // producer_byte_rate
  fetched_bytes,   // consumer_byte_rate. The handler charges it, since it depends on the response.
  mutations,       // controller_mutation_rate. The handler charges it (mutation_quota.h).
};

struct HandledApi {
  ApiKey key;
  void (*handle)(Services&, CallPtr);
  AccessPolicy access;
  Callers callers = Callers::clients;
  QuotaUse quota = QuotaUse::time_only;

  // The broker serves all versions that protocol/messages/api_table.h lists.
  int16_t version_min() const;
  int16_t version_max() const;
};

// Returns the rows that ApiVersions lists, in ascending order of key. These are all but the private
// APIs (kFirstPrivateApiKey).
std::span<const HandledApi> handled_apis();
// Returns nullptr if the API is not served.
const HandledApi* find_handled_api(int16_t key);
// The API must be in the table.
const AccessPolicy& access_policy(ApiKey key);

std::set<int16_t> handled_keys();
// The APIs that are served before the controller has sent metadata to this broker: ApiVersions,
// SASL, and the inter-broker requests, by which that metadata arrives.
std::set<int16_t> keys_served_first();

}  // namespace quokka
