// A blocking ZooKeeper session for command-line tools.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "coord/session/zookeeper_client.h"
#include "coord/session/zookeeper_security.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"
#include "protocol/client/tcp_streams.h"
#include "protocol/client/waiting_loop.h"

namespace quokka {

// This class is used on one thread.
class ToolSession {
 public:
  // `ensemble` has the form host:port,host:port/chroot, and `tls` has the zookeeper.ssl.* configs.
  // SASL credentials come from the JAAS file in KAFKA_OPTS. With credentials, only this user may
  // change the znodes that the session creates. An INVALID_CONFIG error describes a problem with
  // any of these.
  static Result<std::unique_ptr<ToolSession>> open(const std::string& ensemble,
                                                   const Properties& tls = {});
  // Closes the session cleanly.
  ~ToolSession();
  ToolSession(const ToolSession&) = delete;
  ToolSession& operator=(const ToolSession&) = delete;

  ZookeeperSession& session() { return client_; }
  // Runs the loop until `is_done` returns true. Fails with NETWORK_EXCEPTION if ZooKeeper does not
  // respond. The error names the ensemble, and the cause if it is known.
  Status wait(const std::function<bool()>& is_done);

 private:
  ToolSession(const std::string& ensemble, const ConnectString& connect,
              const ZookeeperSecurity& security);
  ZookeeperSettings client_settings(const ZookeeperSecurity& security) const;

  class Threads final : public Pool {
   public:
    ~Threads() override {
      for (std::thread& thread : threads_) thread.join();
    }
    void run(Task work) override { threads_.emplace_back(std::move(work)); }

   private:
    std::vector<std::thread> threads_;
  };

  const std::string ensemble_;
  WaitingLoop loop_;
  Threads pool_;
  std::unique_ptr<TcpStreams> streams_;
  // Nullptr if the connections use neither TLS nor SASL.
  std::unique_ptr<ZookeeperTunnel> tunnel_;
  ZookeeperClient client_;
};

// Normally the first broker creates the chroot, but no broker may have run yet.
Status create_chroot(const std::string& ensemble, const Properties& tls);

}  // namespace quokka
