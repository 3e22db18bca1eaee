// A real cluster for tests: ZooKeeper servers and brokers as child processes on free ports of this host, data in a temporary directory.
//
//   LocalCluster cluster({.brokers = 3});
//   ... cluster.bootstrap() ... cluster.kill_broker(2); cluster.start_broker(2); cluster.wait_until_ready(2);
//
// Whatever does not happen in time throws std::runtime_error with the end of the server's log, which fails the test. All ends with the
// object. QUOKKA_KEEP=1 in the environment keeps the directory, and says which it is. QUOKKA_BROKER_ACLS=1 sets
// ClusterOptions::with_broker_acls for every cluster that can have it, and makes the program fail if a broker was denied a request.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "integration-tests/cluster/child.h"

namespace quokka {

// Looks every few milliseconds until the condition holds; false if it does not within `timeout_ms`.
bool eventually(int timeout_ms, const std::function<bool()>& condition);
// The same for a condition that is expensive to check, such as a scrape. It leaves the CPUs to other tests.
bool eventually_slowly(int timeout_ms, const std::function<bool()>& condition);

// A port of the loopback address that nobody listens on, below those the kernel gives to clients. Not given twice by one process.
int free_port();

// The directory with the quokka-broker and quokka-tools that were built with this test.
std::string built_programs_directory();

// Returns the body of an HTTP response from LocalCluster::page().
std::string page_body(const std::string& page);

// This environment variable holds the address of a shared ZooKeeper server. If it is unset, each test program starts its own.
inline constexpr char kSharedZookeeperVariable[] = "QUOKKA_TEST_ZOOKEEPER";
// Returns a zookeeper.connect with a new, empty chroot on that server.
std::string new_zookeeper_connect();

using BrokerKeys = std::map<std::string, std::string>;

// Where a server runs, if not simply on this host.
struct ServerPlace {
  std::string host = "127.0.0.1";
  std::vector<std::string> enter = {};  // the words that run a command there, before the command
};

struct ClusterOptions {
  int brokers = 3;  // ids 1, 2, ...
  int zookeepers = 1;  // 1 or 3
  BrokerKeys keys = {};  // of all brokers, over those the cluster sets
  int tick_ms = 1000;  // ZooKeeper's; a session's time-out is at least twice that
  int session_timeout_ms = 6000;
  std::string chroot = {};  // "/path" at the end of zookeeper.connect
  bool start_brokers = true;
  std::function<ServerPlace(const std::string& server)> place = {};  // of "broker-1", "zookeeper-2" ...
  std::function<BrokerKeys(int id, int port)> keys_of = {};  // of one broker, over those; `port` is where it listens
  std::map<int, std::string> data_directories = {};  // of brokers whose log directory is not in the cluster's own
  std::map<int, std::string> further_directories = {};  // a second log directory of a broker
  std::set<int> kafka_brokers = {};  // these run Apache Kafka ...
  std::string kafka_tree = {};       // ... whose jars are in libs/ below this
  // Brokers talk on a listener of their own as User:broker, which has only the documented ACL. Clients are super users.
  bool with_broker_acls = false;
  int zookeeper_heap_mib = 192;
  // A JVM takes seconds to start, so a cluster gets a chroot on a shared server unless its test disturbs ZooKeeper and sets this. An ensemble,
  // a chroot, a place or Kafka brokers imply it. tick_ms and the heap apply only to a cluster's own servers.
  bool has_own_zookeeper = false;
  std::function<void(const std::string& directory)> before_start = {};  // may put data into the cluster's directory
};

class LocalCluster {
 public:
  static constexpr int ready_timeout_ms = 120'000;

  // Returns when every server is ready.
  explicit LocalCluster(ClusterOptions options = {});
  ~LocalCluster();
  LocalCluster(const LocalCluster&) = delete;
  LocalCluster& operator=(const LocalCluster&) = delete;

  std::string bootstrap() const;        // of all brokers
  std::string address(int id) const;    // "127.0.0.1:port" of one
  std::string admin_address(int id) const;  // of its HTTP endpoint
  std::vector<int> broker_ids() const;
  bool runs_kafka(int id) const { return options_.kafka_brokers.contains(id); }
  std::string zookeeper_connect() const;
  const std::string& directory() const { return directory_; }
  std::string data_directory(int id) const;
  std::vector<std::string> data_directories(int id) const;

  // Starts a broker, the first time with further keys of its own, and returns at once. `variables` are of this start only.
  void start_broker(int id, const BrokerKeys& keys = {}, const Child::Variables& variables = {});
  // Starts Apache Kafka or Quokka in place of a stopped broker, and returns at once. The broker's
  // file is not written again, so edits of it count.
  void start_in_place(int id, bool as_kafka);
  std::string properties_file(int id) const { return broker_directory(id) + "/server.properties"; }
  // It has registered and its logs are loaded: /health/ready says so, of Apache Kafka that it answers. Then calls wait_for_metadata().
  void wait_until_ready(int id, int timeout_ms = ready_timeout_ms);
  bool is_ready(int id) const;
  // Waits until all ready Quokka brokers agree on which broker is the controller and which brokers are live.
  // It gives up silently after ten seconds, because a test may have cut a broker off from the controller.
  void wait_for_metadata();
  Child& broker(int id) { return brokers_.at(id).child; }
  void kill_broker(int id) { broker(id).kill(); }
  void remove_broker(int id) { brokers_.erase(id); }  // kill -9, and forget it
  // SIGTERM; returns the exit status.
  int stop_broker(int id, int timeout_ms = ready_timeout_ms);
  void kill_all_brokers();
  void start_all_brokers();  // and waits until they are ready

  // A page of a broker's HTTP endpoint ("/metrics"), with its head; empty if there is no answer.
  std::string page(int id, const std::string& path) const;
  // What the first broker that answers says is wrong in the cluster.
  std::string explanation() const;
  // The lines in the brokers' logs that deny User:broker a request.
  std::string denials_of_brokers() const;
  // Of its metrics: the value of `family_Value{name="..."}`. nullopt if it is not there.
  std::optional<double> metric(int id, const std::string& series) const;

  Child& zookeeper(int number);  // from 1; needs has_own_zookeeper
  void start_zookeeper(int number);
  void wait_for_zookeeper(int number, int timeout_ms = ready_timeout_ms);
  // "leader", "follower", "standalone"; empty if it does not serve.
  std::string zookeeper_mode(int number) const;

 private:
  struct Broker {
    Child child;
    int port = 0;
    int admin_port = 0;
    int inter_broker_port = 0;  // for with_broker_acls
    BrokerKeys keys;
    ServerPlace place;
  };
  struct Zookeeper {
    Child child;
    int port = 0, quorum_port = 0, election_port = 0;
    ServerPlace place;
  };

  ServerPlace place_of(const std::string& server) const { return options_.place ? options_.place(server) : ServerPlace(); }
  Broker& made_broker(int id);
  void wait_for_broker(int id, int timeout_ms);
  std::vector<std::string> broker_command(int id) const;
  void write_broker_properties(int id);
  void grant_cluster_action() const;
  std::string broker_directory(int id) const;
  std::string zookeeper_directory(int number) const;

  ClusterOptions options_;
  std::string directory_;
  std::string shared_zookeeper_;  // its connect string; empty if the cluster has its own servers
  std::map<int, Broker> brokers_;
  std::vector<Zookeeper> zookeepers_;
};

}  // namespace quokka
