#include "coord/causes/client_causes.h"

#include <cmath>

namespace quokka {
namespace {

std::string with_user_and_id(const std::string& user, const std::string& client_id) {
  if (user.empty()) return "client " + client_id;
  return client_id.empty() ? "user " + user : "client " + client_id + " of user " + user;
}

template <class Client>
std::string subject_of(const Client& facts) {
  std::string who = facts.client_id.empty() ? "client" : "client " + facts.client_id;
  if (!facts.principal.empty()) who += (facts.client_id.empty() ? " " : " of ") + facts.principal;
  return facts.address.empty() ? who : who + " at " + facts.address;
}

template <class Client>
bool has_name(const Client& facts, const std::string& name) {
  return name == facts.client_id || name == facts.address || name == facts.principal ||
         "User:" + name == facts.principal;
}

}  // namespace

Problem explain(const HeavyClient& facts) {
  Problem problem{"client-load", Severity::warning, subject_of(facts), std::nullopt, "", ""};
  std::string work;
  switch (facts.work) {
    case HeavyClient::Work::records:
      problem.severity = Severity::notice;
      work = "produce, fetch and group requests";
      problem.advice = "Let it send larger batches, give it a quota, or add brokers.";
      break;
    case HeavyClient::Work::requests:
      work = facts.api + " requests";
      problem.advice =
          "Find out why it repeats them, or limit it with the quota request_percentage "
          "(kafka-configs.sh, entity types users and clients).";
      break;
    case HeavyClient::Work::connections:
      work = "new connections and their handshakes";
      problem.advice =
          "Let it keep its connections, or limit it with connection_creation_rate "
          "(kafka-configs.sh, entity type ips).";
      break;
  }
  problem.cause = "Broker " + std::to_string(facts.broker.value) +
                  " was saturated in the last 30 seconds. This client used " +
                  std::to_string(std::llround(100 * facts.loops)) + "% of one thread's time, on " +
                  std::to_string(facts.connections) + " connections, mostly for " + work + ".";
  return problem;
}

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
  std::string times = " It happened ";
  if (facts.times > 1)
    times += std::to_string(facts.times) + " times, last at " + time_text(facts.last) + ", ";
  times += "on broker " + std::to_string(facts.broker.value) + ".";
  return {"client-refused", Severity::warning,   subject_of(facts),
          facts.first,      facts.cause + times, facts.advice};
}

bool is_meant(const std::string& client, const ThrottledClient& facts) {
  return client == facts.client_id || client == facts.user;
}

bool is_meant(const std::string& client, const RefusedClient& facts) {
  return has_name(facts, client);
}

bool is_meant(const std::string& client, const HeavyClient& facts) {
  return has_name(facts, client);
}

}  // namespace quokka
