#include "integration-tests/cluster/local_cluster.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <random>
#include <sstream>
#include <stdexcept>

#include <boost/json/parse.hpp>

#include "integration-tests/clients/cluster_znodes.h"
#include "integration-tests/coord/zookeeper_server.h"

namespace quokka {
namespace {

constexpr int first_port = 20'000, end_port = 32'000;

sockaddr_in address_of(const std::string& host, int port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  ::inet_pton(AF_INET, host.c_str(), &address.sin_addr);
  address.sin_port = htons(static_cast<uint16_t>(port));
  return address;
}

bool can_bind(int port) {
  int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  int yes = 1;
  ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  sockaddr_in address = address_of("127.0.0.1", port);
  bool bound = ::bind(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return bound;
}

// Sends a text and returns what comes back, until the other end closes or so many bytes are there.
std::string ask(const std::string& host, int port, const std::string& text, int read_timeout_s = 2, size_t bytes_max = 1 << 24) {
  std::string answer;
  int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const timeval patience{2, 0}, read_timeout{read_timeout_s, 0};
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &read_timeout, sizeof read_timeout);
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  sockaddr_in address = address_of(host, port);
  if (::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 &&
      ::send(fd, text.data(), text.size(), MSG_NOSIGNAL) == static_cast<ssize_t>(text.size())) {
    char buffer[4096];
    for (ssize_t got = 0; answer.size() < bytes_max && (got = TEMP_FAILURE_RETRY(::read(fd, buffer, sizeof buffer))) > 0;)
      answer.append(buffer, static_cast<size_t>(got));
  }
  ::close(fd);
  return answer;
}

// The broker built with this test: beside it in build/<variant>, or in QUOKKA_BIN.
std::string broker_program() {
  namespace fs = std::filesystem;
  if (const char* given = ::getenv("QUOKKA_BIN")) return std::string(given) + "/quokka-broker";
  for (fs::path at = fs::read_symlink("/proc/self/exe").parent_path(); at != at.root_path(); at = at.parent_path())
    if (fs::exists(at / "quokka-broker")) return (at / "quokka-broker").string();
  throw std::runtime_error("there is no quokka-broker above this test's program: make all");
}

// ApiVersions v0, which a broker answers once it is ready for requests.
bool answers_requests(const std::string& host, int port) {
  static constexpr char request[] = "\0\0\0\x0a\0\x12\0\0\0\0\0\1\0\0";
  return ask(host, port, std::string(request, sizeof request - 1), 2, 8).size() >= 8;
}

// Returns the ids of the controller and the live brokers in the body of a response from /api/cluster.
std::vector<int64_t> controller_and_live_brokers(std::string_view body) {
  const boost::json::value cluster = boost::json::parse(body);
  std::vector<int64_t> ids = {cluster.at("controller").as_int64()};
  for (const boost::json::value& broker : cluster.at("brokers").as_array())
    if (broker.at("is_live").as_bool()) ids.push_back(broker.at("broker").as_int64());
  return ids;
}

bool has_status_200(const std::string& response) { return response.starts_with("HTTP/1.") && response.substr(8, 5) == " 200 "; }

std::vector<std::string> joined(std::vector<std::string> words, const std::vector<std::string>& more) {
  words.insert(words.end(), more.begin(), more.end());
  return words;
}

// False for a cluster that has listeners or security of its own, or whose ZooKeeper the test cannot simply reach.
bool can_have_broker_acls(const ClusterOptions& options) {
  return !options.keys_of && !options.place && options.chroot.empty() && options.kafka_brokers.empty() && !options.keys.contains("super.users");
}

bool can_share_zookeeper(const ClusterOptions& options) {
  return !options.has_own_zookeeper && options.zookeepers == 1 && options.chroot.empty() && !options.place && options.kafka_tree.empty();
}

BrokerKeys keys_of_broker_acls(const std::string& clients, const std::string& brokers) {
  return {{"listeners", "PLAINTEXT://" + clients + ",SASL_PLAINTEXT://" + brokers},
          {"security.inter.broker.protocol", "SASL_PLAINTEXT"},
          {"sasl.enabled.mechanisms", "PLAIN"},
          {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
          {"listener.name.sasl_plaintext.plain.sasl.jaas.config",
           R"(org.apache.kafka.common.security.plain.PlainLoginModule required username="broker" password="b" user_broker="b";)"},
          {"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"},
          {"allow.everyone.if.no.acl.found", "false"},
          {"super.users", "User:ANONYMOUS"}};
}

std::string java_class_path() {
  std::string path = "/usr/share/java/zookeeper.jar";
  for (const char* logger : {"/usr/share/java/slf4j-log4j12.jar", "/usr/share/java/log4j-1.2.jar"})
    if (std::filesystem::exists(logger)) path += std::string(":") + logger;
  return path;
}

}  // namespace

std::string new_zookeeper_connect() {
  const char* const given = ::getenv(kSharedZookeeperVariable);
  const std::string server = given ? given : ZookeeperServer::shared().address();
  const std::string chroot = "/test-" + std::to_string(::getpid()) + "-" + std::to_string(std::random_device()());
  ClusterZnodes(server).write(chroot, "");
  return server + chroot;
}

std::string built_programs_directory() {
  return std::filesystem::path(broker_program()).parent_path().string();
}

bool eventually(int timeout_ms, const std::function<bool()>& condition) {
  auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(timeout_ms);
  // The interval grows, so that a long wait leaves the CPUs to other tests.
  for (int interval_ms = 5; !condition(); interval_ms = std::min(interval_ms + 1, 40)) {
    if (std::chrono::steady_clock::now() > deadline) return false;
    ::poll(nullptr, 0, interval_ms);
  }
  return true;
}

bool eventually_slowly(int timeout_ms, const std::function<bool()>& condition) {
  return eventually(timeout_ms, [&] {
    if (condition()) return true;
    ::poll(nullptr, 0, 100);
    return false;
  });
}

std::string page_body(const std::string& page) {
  const size_t end = page.find("\r\n\r\n");
  return end == std::string::npos ? "" : page.substr(end + 4);
}

int free_port() {
  // Programs that scripts/dev/run_tests.py runs at the same time have separate ranges. Others begin at different places.
  constexpr int ranges = 8;
  static const char* const range = ::getenv("QUOKKA_PORT_RANGE");
  static const int count = (end_port - first_port) / (range ? ranges : 1);
  static const int first = first_port + (range ? std::atoi(range) % ranges * count : 0);
  static int next = static_cast<int>(static_cast<unsigned>(::getpid()) * 97 % static_cast<unsigned>(count));
  for (int tried = 0; tried < count; ++tried) {
    int port = first + next;
    next = (next + 1) % count;
    if (can_bind(port)) return port;
  }
  throw std::runtime_error("no free port on 127.0.0.1");
}

LocalCluster::LocalCluster(ClusterOptions options) : options_(std::move(options)) {
  char name[] = "/tmp/quokka-cluster-XXXXXX";
  if (!::mkdtemp(name)) throw std::runtime_error("cannot make a directory below /tmp");
  directory_ = name;
  if (options_.before_start) options_.before_start(directory_);
  if (can_share_zookeeper(options_)) {
    shared_zookeeper_ = new_zookeeper_connect();
    options_.zookeepers = 0;
  }
  for (int i = 0; i < options_.zookeepers; ++i) zookeepers_.push_back({Child(), free_port(), free_port(), free_port(), place_of("zookeeper-" + std::to_string(i + 1))});
  for (int i = 1; i <= options_.zookeepers; ++i) start_zookeeper(i);
  for (int i = 1; i <= options_.zookeepers; ++i) wait_for_zookeeper(i);
  if (::getenv("QUOKKA_BROKER_ACLS") && can_have_broker_acls(options_)) options_.with_broker_acls = true;
  if (options_.with_broker_acls) grant_cluster_action();
  for (int id = 1; id <= options_.brokers; ++id) made_broker(id);
  if (options_.start_brokers) start_all_brokers();
}

void LocalCluster::grant_cluster_action() const {
  ClusterZnodes znodes(zookeeper_connect());
  znodes.write("/kafka-acl", "");
  znodes.write("/kafka-acl/Cluster", "");
  znodes.write("/kafka-acl/Cluster/kafka-cluster",
               R"({"acls":[{"principal":"User:broker","permissionType":"Allow","host":"*","operation":"ClusterAction"}],"version":1})");
}

std::string LocalCluster::denials_of_brokers() const {
  std::string denials;
  for (const auto& [id, broker] : brokers_) {
    std::istringstream log(broker.child.output());
    for (std::string line; std::getline(log, line);)
      if (line.find("Principal = User:broker is Denied") != std::string::npos) denials += line + "\n";
  }
  return denials;
}

LocalCluster::Broker& LocalCluster::made_broker(int id) {
  Broker& broker = brokers_[id];
  if (broker.port == 0) {
    broker.port = free_port();
    broker.admin_port = free_port();
    if (options_.with_broker_acls) broker.inter_broker_port = free_port();
    broker.place = place_of("broker-" + std::to_string(id));
  }
  return broker;
}

LocalCluster::~LocalCluster() {
  if (const std::string denials = options_.with_broker_acls ? denials_of_brokers() : ""; !denials.empty()) {
    std::fprintf(stderr, "FAILED: brokers need more than ClusterAction:\n%s", denials.c_str());
    // A suite's cluster outlives its tests, so no test can report the failure.
    std::atexit([] {
      std::fflush(nullptr);
      ::_exit(1);
    });
  }
  brokers_.clear();
  zookeepers_.clear();
  if (::getenv("QUOKKA_KEEP")) {
    std::fprintf(stderr, "kept: %s\n", directory_.c_str());
    return;
  }
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

std::string LocalCluster::broker_directory(int id) const { return directory_ + "/broker-" + std::to_string(id); }
std::string LocalCluster::zookeeper_directory(int number) const { return directory_ + "/zookeeper-" + std::to_string(number); }
std::string LocalCluster::data_directory(int id) const {
  const auto elsewhere = options_.data_directories.find(id);
  return elsewhere == options_.data_directories.end() ? broker_directory(id) + "/data" : elsewhere->second;
}
std::vector<std::string> LocalCluster::data_directories(int id) const {
  std::vector<std::string> all = {data_directory(id)};
  if (const auto second = options_.further_directories.find(id); second != options_.further_directories.end()) all.push_back(second->second);
  return all;
}
std::string LocalCluster::address(int id) const { return brokers_.at(id).place.host + ':' + std::to_string(brokers_.at(id).port); }

std::string LocalCluster::admin_address(int id) const { return brokers_.at(id).place.host + ':' + std::to_string(brokers_.at(id).admin_port); }

std::vector<int> LocalCluster::broker_ids() const {
  std::vector<int> ids;
  for (const auto& [id, broker] : brokers_) ids.push_back(id);
  return ids;
}

std::string LocalCluster::bootstrap() const {
  std::string all;
  for (const auto& [id, broker] : brokers_) all += (all.empty() ? "" : ",") + address(id);
  return all;
}

std::string LocalCluster::zookeeper_connect() const {
  std::string all = shared_zookeeper_;
  for (const Zookeeper& server : zookeepers_) all += (all.empty() ? "" : ",") + (server.place.host + ':' + std::to_string(server.port));
  return all + options_.chroot;
}

void LocalCluster::write_broker_properties(int id) {
  const Broker& broker = brokers_.at(id);
  std::string copies = std::to_string(std::min(options_.brokers, 3));
  std::string directories;
  for (const std::string& each : data_directories(id)) directories += (directories.empty() ? "" : ",") + each;
  BrokerKeys keys = {{"broker.id", std::to_string(id)},
                     {"listeners", "PLAINTEXT://" + address(id)},
                     {"log.dirs", directories},
                     {"zookeeper.connect", zookeeper_connect()},
                     {"zookeeper.session.timeout.ms", std::to_string(options_.session_timeout_ms)},
                     {"offsets.topic.replication.factor", copies},
                     {"transaction.state.log.replication.factor", copies},
                     {"transaction.state.log.min.isr", options_.brokers > 1 ? "2" : "1"},
                     {"group.initial.rebalance.delay.ms", "0"},
                     {"controlled.shutdown.retry.backoff.ms", "200"}};
  if (!runs_kafka(id)) {
    keys["quokka.admin.port"] = std::to_string(broker.admin_port);
    keys["quokka.admin.host"] = broker.place.host;
    keys["quokka.log.dir.reserve.bytes"] = "1048576";  // no warnings about the disk of the machine that runs the tests
    keys["quokka.balance.disk.max.percent"] = "100";
  }
  const BrokerKeys own = options_.keys_of ? options_.keys_of(id, broker.port) : BrokerKeys();
  for (const BrokerKeys* more : {static_cast<const BrokerKeys*>(&options_.keys), &own, static_cast<const BrokerKeys*>(&broker.keys)})
    for (const auto& [key, value] : *more) keys[key] = value;
  // The record viewer needs a password if there is an authorizer.
  if (options_.with_broker_acls && !keys.contains("quokka.admin.records.enable"))
    for (const auto& [key, value] : keys_of_broker_acls(address(id), broker.place.host + ':' + std::to_string(broker.inter_broker_port))) keys[key] = value;
  std::ofstream file(properties_file(id));
  for (const auto& [key, value] : keys) file << key << '=' << value << '\n';
}

std::vector<std::string> LocalCluster::broker_command(int id) const {
  const std::string properties = properties_file(id);
  if (!runs_kafka(id)) return joined(brokers_.at(id).place.enter, {broker_program(), properties});
  return joined(brokers_.at(id).place.enter,
                {"java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dlog4j.configuration=file:" + options_.kafka_tree + "/config/log4j.properties",
                 "-cp", options_.kafka_tree + "/libs/*", "kafka.Kafka", properties});
}

void LocalCluster::start_broker(int id, const BrokerKeys& keys, const Child::Variables& variables) {
  Broker& broker = made_broker(id);
  for (const auto& [key, value] : keys) broker.keys[key] = value;
  std::filesystem::create_directories(broker_directory(id));
  write_broker_properties(id);
  broker.child.start(broker_command(id), broker_directory(id) + "/log", variables);
}

void LocalCluster::start_in_place(int id, bool as_kafka) {
  Broker& broker = brokers_.at(id);
  if (as_kafka) options_.kafka_brokers.insert(id);
  else options_.kafka_brokers.erase(id);
  std::vector<std::string> command = broker_command(id);
  // A file of Kafka names no HTTP port, and the brokers of one machine cannot share the default.
  if (!as_kafka)
    command = joined(command, {"--override", "quokka.admin.host=" + broker.place.host, "--override",
                               "quokka.admin.port=" + std::to_string(broker.admin_port)});
  broker.child.start(command, broker_directory(id) + "/log");
}

std::string LocalCluster::page(int id, const std::string& path) const {
  const Broker& broker = brokers_.at(id);
  // /explain and /api/problems take over a second if another broker or ZooKeeper is unresponsive.
  const int read_timeout_s = broker.child.is_paused() ? 2 : 10;
  return ask(broker.place.host, broker.admin_port, "GET " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n", read_timeout_s);
}

std::string LocalCluster::explanation() const {
  for (const auto& [id, broker] : brokers_)
    if (std::string answer = page(id, "/explain"); !answer.empty()) return page_body(answer);
  return "No broker answers.\n";
}

std::optional<double> LocalCluster::metric(int id, const std::string& series) const {
  const std::string metrics = page(id, "/metrics"), line = "\n" + series + " ";
  const size_t found = metrics.find(line);
  return found == std::string::npos ? std::nullopt : std::optional(std::strtod(metrics.c_str() + found + line.size(), nullptr));
}

bool LocalCluster::is_ready(int id) const {
  if (runs_kafka(id)) return answers_requests(brokers_.at(id).place.host, brokers_.at(id).port);
  return has_status_200(page(id, "/health/ready"));
}

void LocalCluster::wait_until_ready(int id, int timeout_ms) {
  wait_for_broker(id, timeout_ms);
  wait_for_metadata();
}

void LocalCluster::wait_for_metadata() {
  eventually(10'000, [&] {
    std::set<std::vector<int64_t>> views;
    for (auto& [id, broker] : brokers_) {
      if (runs_kafka(id) || !broker.child.runs() || broker.child.is_paused() || !is_ready(id)) continue;
      // A broker is skipped if its HTTP port needs a password, or if it stops and truncates the response.
      const std::string response = page(id, "/api/cluster");
      if (has_status_200(response) && response.ends_with('}'))
        views.insert(controller_and_live_brokers(page_body(response)));
    }
    return views.size() <= 1;
  });
}

void LocalCluster::wait_for_broker(int id, int timeout_ms) {
  Broker& broker = brokers_.at(id);
  bool ready = false;
  eventually(timeout_ms, [&] { return (ready = is_ready(id)) || !broker.child.runs(); });
  if (!ready)
    throw std::runtime_error("broker " + std::to_string(id) + (broker.child.runs() ? " is not ready; " : " has ended; ") + "its log ends with\n" +
                             broker.child.last_lines());
}

int LocalCluster::stop_broker(int id, int timeout_ms) {
  Child& child = broker(id);
  child.terminate();
  int status = child.wait(timeout_ms);
  if (status < 0) throw std::runtime_error("broker " + std::to_string(id) + " does not stop; its log ends with\n" + child.last_lines());
  return status;
}

void LocalCluster::kill_all_brokers() {
  for (auto& [id, broker] : brokers_) broker.child.kill();
}

void LocalCluster::start_all_brokers() {
  for (auto& [id, broker] : brokers_)
    if (!broker.child.runs()) start_broker(id);
  for (auto& [id, broker] : brokers_) wait_for_broker(id, ready_timeout_ms);
  wait_for_metadata();
}

Child& LocalCluster::zookeeper(int number) {
  if (!shared_zookeeper_.empty()) throw std::logic_error("a test that disturbs ZooKeeper must set has_own_zookeeper");
  return zookeepers_.at(static_cast<size_t>(number - 1)).child;
}

void LocalCluster::start_zookeeper(int number) {
  Zookeeper& server = zookeepers_.at(static_cast<size_t>(number - 1));
  std::string directory = zookeeper_directory(number);
  if (std::filesystem::create_directories(directory + "/data") || !std::filesystem::exists(directory + "/zookeeper.properties")) {
    std::ofstream file(directory + "/zookeeper.properties");
    file << "dataDir=" << directory << "/data\nclientPort=" << server.port << "\nclientPortAddress=" << server.place.host << "\ntickTime=" << options_.tick_ms
         << "\ninitLimit=20\nsyncLimit=10\nmaxClientCnxns=0\nadmin.enableServer=false\n4lw.commands.whitelist=*\n";
    for (size_t i = 0; i < zookeepers_.size() && zookeepers_.size() > 1; ++i)
      file << "server." << i + 1 << "=" << zookeepers_[i].place.host << ':' << zookeepers_[i].quorum_port << ':' << zookeepers_[i].election_port << '\n';
    std::ofstream(directory + "/data/myid") << number << '\n';
  }
  server.child.start(joined(server.place.enter, {"java", "-Xmx" + std::to_string(options_.zookeeper_heap_mib) + "m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dzookeeper.forceSync=no",
                      "-Dzookeeper.jmx.log4j.disable=true", "-Dlog4j.configuration=file:config/log4j.properties", "-cp", java_class_path(),
                      "org.apache.zookeeper.server.quorum.QuorumPeerMain", directory + "/zookeeper.properties"}),
                     directory + "/log");
}

std::string LocalCluster::zookeeper_mode(int number) const {
  const Zookeeper& server = zookeepers_.at(static_cast<size_t>(number - 1));
  std::string answer = ask(server.place.host, server.port, "srvr");
  size_t at = answer.find("Mode: ");
  if (at == std::string::npos) return "";
  at += 6;
  return answer.substr(at, answer.find('\n', at) - at);
}

void LocalCluster::wait_for_zookeeper(int number, int timeout_ms) {
  Child& child = zookeeper(number);
  bool serves = false;
  eventually(timeout_ms, [&] { return (serves = !zookeeper_mode(number).empty()) || !child.runs(); });
  if (!serves)
    throw std::runtime_error("ZooKeeper server " + std::to_string(number) + " does not serve (Debian's package zookeeper is needed); its log ends with\n" +
                             child.last_lines());
}

}  // namespace quokka
