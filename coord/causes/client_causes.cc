#include "coord/causes/client_causes.h"

#include <cmath>

namespace quokka {
namespace {

std::string with_user_and_id(const std::string& user, const std::string& client_id) {
  if (user.empty()) return "client " + client_id;
  return client_id.empty() ? "user " + user : "client " + client_id + " of user " + user;
}

}  // namespace

Problem explain(const ThrottledClient& facts) {
  const std::string who = with_user_and_id(facts.user, facts.client_id);
  return {"client-throttled",
          Severity::notice,
          who,
          std::nullopt,
          "It has taken " + std::to_string(std::llround(facts.taken)) + " " + facts.unit +
              " on average, and its quota " + facts.quota + " allows " +
              std::to_string(std::llround(facts.allowed)) + ". Its requests wait for another " +
              std::to_string(facts.throttled_for.to_millis()) + " ms.",
          "Let it do with less, or raise the quota with kafka-configs.sh (entity types users and "
          "clients)."};
}

Problem explain(const RefusedClient& facts) {
  std::string who = facts.client_id.empty() ? "client" : "client " + facts.client_id;
  if (!facts.principal.empty()) who += (facts.client_id.empty() ? " " : " of ") + facts.principal;
  if (!facts.address.empty()) who += " at " + facts.address;
  const std::string times = facts.times > 1 ? " It happened " + std::to_string(facts.times) +
                                                  " times, last at " + time_text(facts.last) + "."
                                            : "";
  return {"client-refused", Severity::warning, who, facts.first, facts.cause + times, facts.advice};
}

bool is_meant(const std::string& client, const ThrottledClient& facts) {
  return client == facts.client_id || client == facts.user;
}

bool is_meant(const std::string& client, const RefusedClient& facts) {
  return client == facts.client_id || client == facts.address || client == facts.principal ||
         "User:" + client == facts.principal;
}

}  // namespace quokka
