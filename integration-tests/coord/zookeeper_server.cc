#include "integration-tests/coord/zookeeper_server.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/coord/loopback.h"
#include "protocol/base/check.h"

namespace quokka {
namespace {

constexpr const char* kJar = "/usr/share/java/zookeeper.jar";
// The manifest of zookeeper.jar names the other jars that ZooKeeper needs, except two of Netty, which are needed for TLS.
constexpr const char* kClassPath = "/usr/share/java/zookeeper.jar:/usr/share/java/netty-codec.jar:/usr/share/java/netty-resolver.jar";
constexpr const char* kJava = "java";

bool accepts_connections(int port) {
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address = loopback(port);
  const bool is_connected = ::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0;
  ::close(fd);
  return is_connected;
}

}  // namespace

bool ZookeeperServer::is_installed() { return ::access(kJar, R_OK) == 0; }

ZookeeperServer::ZookeeperServer(const Security& security) : java_options_(security.java_options) {
  char name[] = "/tmp/quokka-zookeeper-XXXXXX";
  QUOKKA_CHECK(::mkdtemp(name) != nullptr, "cannot make a directory below /tmp");
  directory_ = name;
  port_ = free_port();
  std::ofstream settings(directory_ + "/zoo.cfg");
  settings << "tickTime=500\nminSessionTimeout=1000\nmaxSessionTimeout=120000\ndataDir=" << directory_ << "/data\nclientPort=" << port_
           << "\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\nmaxClientCnxns=0\n4lw.commands.whitelist=*\n";
  if (!security.jaas.empty()) {
    std::ofstream(directory_ + "/jaas.conf") << security.jaas;
    java_options_.push_back("-Djava.security.auth.login.config=" + directory_ + "/jaas.conf");
    settings << "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n";
  }
  if (!security.key_store.empty()) {
    tls_port_ = free_port();
    settings << "secureClientPort=" << tls_port_ << "\nsecureClientPortAddress=127.0.0.1\nssl.keyStore.location=" << security.key_store
             << "\nssl.trustStore.location=" << security.trust_store << "\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n";
  }
  settings.close();
  start();
}

ZookeeperServer::~ZookeeperServer() {
  kill();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

ZookeeperServer& ZookeeperServer::shared() {
  static auto server = std::make_unique<ZookeeperServer>();
  return *server;
}

void ZookeeperServer::start() {
  QUOKKA_CHECK(pid_ == 0, "the server is running");
  std::vector<std::string> command = {kJava, "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dzookeeper.forceSync=no"};
  command.insert(command.end(), java_options_.begin(), java_options_.end());
  command.insert(command.end(), {"-cp", kClassPath, "org.apache.zookeeper.server.quorum.QuorumPeerMain", directory_ + "/zoo.cfg"});
  std::vector<char*> arguments;
  for (std::string& word : command) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const pid_t parent = ::getpid();
  pid_ = ::fork();
  if (pid_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(1);
    const int log = ::open((directory_ + "/log").c_str(), O_WRONLY | O_CREAT | O_APPEND, 0644);
    ::dup2(log, 1);
    ::dup2(log, 2);
    ::execvp(kJava, arguments.data());
    ::_exit(127);
  }
  for (int attempt = 0; attempt < 600; ++attempt) {
    // ZooKeeper opens its TLS port only after the plain one serves requests.
    if (ask("srvr").find("Mode:") != std::string::npos && (tls_port_ == 0 || accepts_connections(tls_port_))) return;
    ::poll(nullptr, 0, 50);
  }
  QUOKKA_CHECK(false, "the ZooKeeper server does not answer");
}

void ZookeeperServer::kill() {
  if (pid_ == 0) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
  pid_ = 0;
}

void ZookeeperServer::pause() {
  ::kill(pid_, SIGSTOP);
  int status = 0;
  QUOKKA_CHECK(::waitpid(pid_, &status, WUNTRACED) == pid_ && WIFSTOPPED(status), "the server does not stop");
}

void ZookeeperServer::resume() { ::kill(pid_, SIGCONT); }

std::string ZookeeperServer::ask(const std::string& word) const {
  std::string answer;
  const int fd = ::socket(AF_INET, SOCK_STREAM, 0);
  const timeval patience{1, 0};  // a server that is just starting accepts and forgets
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  sockaddr_in address = loopback(port_);
  if (::connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0 && ::write(fd, word.data(), word.size()) > 0) {
    char buffer[4096];
    for (ssize_t got = 0; (got = ::read(fd, buffer, sizeof buffer)) > 0;) answer.append(buffer, static_cast<size_t>(got));
  }
  ::close(fd);
  return answer;
}

}  // namespace quokka
