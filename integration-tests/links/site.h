// One real cluster for the tests of links, and the commands that an operator runs against it.
// A step that fails or does not happen in time throws, which fails the test.
#pragma once

#include <functional>
#include <string>

#include "coord/link/command.h"
#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/faults/shell.h"

namespace quokka::link_tests {

inline constexpr int kWaitMs = 60'000;

class Site {
 public:
  // Every broker gets a replica of each topic and mirror.
  explicit Site(int brokers = 1, BrokerKeys keys = {},
                std::function<BrokerKeys(int id, int port)> keys_of = {});

  LocalCluster& servers() { return servers_; }
  ClusterZnodes& znodes() { return znodes_; }
  std::string bootstrap() const { return servers_.bootstrap(); }
  KafkaAdmin admin() const { return KafkaAdmin(bootstrap()); }

  // These run quokka-tools. `words` are shell words, and --bootstrap-server is added to them.
  ShellResult tool(const std::string& words) const;
  // Returns the output, and throws unless the exit status is 0.
  std::string run(const std::string& words) const;
  // Returns the output, and throws unless the exit status is 1.
  std::string run_rejected(const std::string& words) const;

  // Creates a link of the topics whose names begin with its name, and waits until it has caught up.
  void link_from(const Site& source, const std::string& link, const std::string& more = "") const;
  void delete_links();
  // The report lists all partitions.
  links::LinkReport status(const std::string& link) const;
  links::LinkReport await(const std::string& link, const std::string& expectation,
                          const std::function<bool(const links::LinkReport&)>& condition) const;
  links::MirrorReport await_state(const std::string& link, const std::string& topic,
                                  const std::string& state) const;
  void await_protection(const std::string& link) const;
  links::LinkGap await_gap(const std::string& link, const std::string& kind) const;
  // Returns once each sync of the link has run from its beginning to its end after this call.
  void await_syncs(const std::string& link) const;

  void create_topic(const std::string& topic, int partitions = 1,
                    const ClientKeys& configs = {}) const;
  int leader_of(const std::string& topic, int32_t partition = 0);
  void await_in_sync(const std::string& topic);
  void start_broker(int id, const BrokerKeys& keys = {});
  // The environment `variables` hold until the broker stops.
  void restart_broker(int id, const Child::Variables& variables = {});
  // The output of all brokers.
  std::string logs();

 private:
  LocalCluster servers_;
  ClusterZnodes znodes_;
};

// The words of `link create` without --execute, for the topics whose names begin with the link's.
std::string create_command(const std::string& link, const std::string& source_servers);

// Throws if the report does not list the mirror.
links::MirrorReport mirror_in(const links::LinkReport& link, const std::string& topic);

// Parses the output of a command with --json.
links::LinksReport report_in(const std::string& output);

// Creates the directory `store`, and returns the keys that make it the remote storage.
BrokerKeys tiering_keys(const std::string& store);

}  // namespace quokka::link_tests
