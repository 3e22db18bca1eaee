// usage: with-zookeeper COMMAND...
//
// Runs the command beside a ZooKeeper server, which all LocalClusters of its processes share.
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

#include "integration-tests/cluster/local_cluster.h"
#include "integration-tests/coord/zookeeper_server.h"

int main(int count, char** arguments) {
  const quokka::ZookeeperServer server;
  ::setenv(quokka::kSharedZookeeperVariable, server.address().c_str(), 1);
  pid_t child = 0;
  if (count < 2 ||
      ::posix_spawnp(&child, arguments[1], nullptr, nullptr, arguments + 1, environ) != 0) {
    std::fputs("with-zookeeper: the command is missing or cannot be run\n", stderr);
    return 127;
  }
  int status = 0;
  return ::waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
