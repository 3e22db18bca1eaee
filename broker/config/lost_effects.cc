#include "broker/config/lost_effects.h"

#include <algorithm>
#include <string_view>

#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

struct LostEffect {
  std::string_view prefix;  // of the key, after the prefix of a listener
  std::string_view text;
};

constexpr std::string_view kNoReporters =
    "Java classes cannot be loaded, so the reporters and the tools that rely on them, such as JMX "
    "clients, Cruise Control or Control Center, get no metrics. Scrape /metrics on "
    "quokka.admin.port instead";
constexpr std::string_view kNoTieringPlugins =
    "tiered storage is built in and uses no plugins. Configure it with "
    "remote.log.storage.system.enable and quokka.remote.storage.url";
constexpr std::string_view kNoHttpApis =
    "Confluent's embedded HTTP server and REST API are not served. Run a separate REST Proxy";
constexpr std::string_view kNoRbac =
    "Confluent's Metadata Service, RBAC and LDAP groups are not available, and their rules are not "
    "enforced. Use ACLs with authorizer.class.name=kafka.security.authorizer.AclAuthorizer";

// The first matching row applies.
constexpr LostEffect kLostEffects[] = {
    {"metric.reporters", kNoReporters},
    {"kafka.metrics.", kNoReporters},
    {"kafka.csv.metrics.", kNoReporters},
    {"cruise.control.metrics.", kNoReporters},
    {"confluent.metrics.reporter.", kNoReporters},
    {"confluent.reporters.", kNoReporters},
    {"confluent.telemetry.", kNoReporters},
    {"group.share.assignors",
     "Java classes cannot be loaded, so share groups use the assignor simple"},
    {"group.streams.", "streams groups (KIP-1071) are not supported. Use group.protocol=classic"},
    {"metrics.context.", "metrics do not get this label. Add it in the Prometheus scrape config"},
    {"metrics.jmx.", "there is no JMX. Scrape /metrics on quokka.admin.port, and filter there"},
    {"metrics.recording.level", "/metrics on quokka.admin.port always has the same metrics"},
    {"metrics.",
     "the sampling windows of metrics are fixed. Compute rates in Prometheus from the counters at "
     "/metrics. Quotas use quota.window.num and quota.window.size.seconds"},
    {"queued.max.requests",
     "there is no request queue to limit. Use quokka.requests.in.flight.max and "
     "queued.max.request.bytes"},
    {"unstable.api.versions.enable",
     "unstable API versions are never offered, so clients must use the stable ones"},
    {"sasl.login.refresh.",
     "the broker always refreshes its token after 80% of the token's lifetime. Set the lifetime at "
     "the identity provider"},
    {"sasl.login.",
     "the broker uses fixed timeouts and backoffs for its token requests. Remove the key"},
    {"sasl.oauthbearer.jwks.endpoint.retry.",
     "the broker repeats a failed JWKS request every 10 seconds. "
     "sasl.oauthbearer.jwks.endpoint.refresh.ms sets the regular interval"},
    {"remote.", kNoTieringPlugins},
    {"rsm.config.", kNoTieringPlugins},
    {"rlmm.config.", kNoTieringPlugins},
    {"confluent.tier.", kNoTieringPlugins},
    {"log4j.", "log4j is not used. Set the variables QUOKKA_LOG_LEVEL and LOG_DIR"},
    {"confluent.balancer.",
     "partitions are not balanced automatically. Move them with kafka-reassign-partitions.sh"},
    {"confluent.cluster.link.",
     "cluster links stop, and mirror topics get no new records. Use MirrorMaker 2"},
    {"confluent.log.placement.",
     "placement constraints and observers are not supported. Set broker.rack, or assign replicas "
     "with kafka-reassign-partitions.sh"},
    {"confluent.schema.registry.",
     "the broker does not validate schemas, so it accepts records without a valid schema id. "
     "Validate them in the producers"},
    {"confluent.security.event.",
     "Confluent's audit events are not written to topics. Collect kafka-authorizer.log instead"},
    {"confluent.license", "Quokka needs no license. Remove the key"},
    {"confluent.support.", "no support metrics are sent to Confluent. Remove the key"},
    {"confluent.http.server.", kNoHttpApis},
    {"kafka.rest.", kNoHttpApis},
    {"confluent.metadata.", kNoRbac},
    {"confluent.authorizer.", kNoRbac},
    {"ldap.", kNoRbac},
    {"confluent.",
     "it belongs to Confluent Server, so its feature is not available, and no restriction that it "
     "sets is enforced. Check that nothing relies on it, and remove it"},
};

// Removes the prefix listener.name.<listener>., but not that of a mechanism.
std::string_view after_listener(std::string_view name) {
  constexpr std::string_view kPrefix = "listener.name.";
  return name.starts_with(kPrefix) ? name.substr(name.find('.', kPrefix.size()) + 1) : name;
}

// Returns what would be lost, or "".
std::string_view confluent_protection(std::string_view name, std::string_view value) {
  const bool is_enabled = !value.empty() && boolean_in(value) != false;
  if (!is_enabled) return {};
  if (name == "enable.fips")
    return "FIPS mode would not be enforced. Enable it in openssl.cnf instead";
  if (name == "confluent.authorizer.access.rule.providers" &&
      std::ranges::any_of(between_commas(value),
                          [](std::string_view each) { return each != "ZK_ACL" && each != "ACL"; }))
    return "only the ACLs in ZooKeeper would be enforced. Convert role bindings and centralized "
           "ACLs to such ACLs";
  if (name == "confluent.multitenant.listener.names" || name == "multitenant.metadata.class")
    return "tenants would not be isolated from each other";
  if (name == "broker.interceptor.class" && !value.ends_with(".DefaultBrokerInterceptor"))
    return "Java classes cannot be loaded, so requests would not be intercepted";
  if (name == "confluent.tier.enable" || name == "confluent.tier.feature")
    return "Quokka's tiered storage has its own format, so the segments that Confluent Server has "
           "uploaded could not be read";
  return {};
}

}  // namespace

std::optional<std::string> lost_effect_of(const std::string& name) {
  std::string_view key = after_listener(name);
  if (key != name && key.starts_with("oauthbearer.")) key.remove_prefix(key.find('.') + 1);
  for (const LostEffect& each : kLostEffects)
    if (key.starts_with(each.prefix)) return std::string(each.text);
  return std::nullopt;
}

Status check_confluent_key(const std::string& name, const std::string& value) {
  const std::string_view lost = confluent_protection(after_listener(name), trimmed(value));
  if (lost.empty()) return {};
  return invalid_config(name + " of Confluent Server is not supported: " + std::string(lost) +
                        ". Remove the key to start without it");
}

}  // namespace quokka
