#include "broker/security/jaas_logins.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>

#include "protocol/security/java_options.h"
#include "protocol/security/jvm_security.h"

namespace quokka {
namespace {

// Kafka runs every login module of a section for every mechanism. So an unusable module is returned
// for all mechanisms, which fails each listener that uses the section.
std::string entry_for_mechanism(const char* mechanism, const std::vector<JaasEntry>& entries,
                                const Properties& java_properties) {
  const auto unusable = std::ranges::find_if(entries, [&](const JaasEntry& each) {
    const bool is_known = each.built_in_module() ||
                          each.module == "org.apache.zookeeper.server.auth.DigestLoginModule";
    return !is_known || !check_login_module_allowed(java_properties, each.module);
  });
  return unusable == entries.end() ? login_for(mechanism, entries)
                                   : text_of({unusable->module, {}});
}

}  // namespace

Status add_jaas_logins(const Properties& java_properties, ConfigSources& sources) {
  const Result<JaasSections> sections = jaas_file(java_properties);
  if (!sections) return sections.error();
  // As in Kafka, a listener's section replaces the general one entirely. The mechanisms that it
  // lacks get an empty value.
  const auto add = [&](const std::string& listener, const std::vector<JaasEntry>& entries) {
    for (const char* mechanism :
         {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER", "GSSAPI"}) {
      // The listener name keeps its letter case, which ListenerKeys checks.
      const std::string key = "listener.name." + listener + "." +
                              boost::to_lower_copy(std::string(mechanism)) + ".sasl.jaas.config";
      if (!sources.fixed.contains(boost::to_lower_copy(key)))
        sources.fixed.emplace(key, entry_for_mechanism(mechanism, entries, java_properties));
    }
  };
  const std::string all_listeners = "KafkaServer", one_listener = "." + all_listeners;
  for (const auto& [name, entries] : *sections)
    if (name.ends_with(one_listener))
      add(name.substr(0, name.size() - one_listener.size()), entries);
  if (const auto found = sections->find(all_listeners); found != sections->end())
    add("*", found->second);
  return {};
}

}  // namespace quokka
