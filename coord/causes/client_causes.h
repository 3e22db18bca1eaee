// Explains why a client is slow or gets errors: quotas, missing ACLs or connection limits. PURE.
#pragma once

#include <optional>
#include <string>

#include "coord/causes/problem.h"

namespace quokka {

// Clients that share a quota and have exceeded it.
struct ThrottledClient {
  std::string user, client_id;  // "" if it is not part of the quota entity
  std::string quota;            // the quota key, such as "producer_byte_rate"
  std::string unit;             // the unit of `taken` and `allowed`, such as "bytes a second"
  double taken = 0;             // the average usage
  double allowed = 0;
  Duration throttled_for;  // the remaining throttle time
};
Problem explain(const ThrottledClient& facts);

struct RefusedClient {
  // Each field is empty if it is unknown.
  std::string address, principal, client_id;
  std::string cause, advice;
  WallTime first, last;
  uint64_t times = 1;
  BrokerId broker{};
};
Problem explain(const RefusedClient& facts);

// A client that has recently taken much of the time of a saturated broker.
struct HeavyClient {
  enum class Work { records, requests, connections };

  BrokerId broker;
  std::string address, principal, client_id;  // The last two are empty for a whole address.
  Work work = Work::records;
  std::string api;   // of Work::requests
  double loops = 0;  // 1 is the whole time of one event loop
  int64_t connections = 0;
};
Problem explain(const HeavyClient& facts);

// Returns true if `client`, the name given in a Question, matches this client.
bool is_meant(const std::string& client, const ThrottledClient& facts);
bool is_meant(const std::string& client, const RefusedClient& facts);
bool is_meant(const std::string& client, const HeavyClient& facts);

}  // namespace quokka
