// ZooKeeper as a tool uses it: one thing after another.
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

// One thread.
class ToolSession {
 public:
  // `ensemble`: host:port,host:port/chroot. `tls`: the keys zookeeper.ssl.*. The login is that of
  // KAFKA_OPTS, and with one only this user may change the znodes that are created. INVALID_CONFIG
  // says what is wrong with any of these.
  static Result<std::unique_ptr<ToolSession>> open(const std::string& ensemble,
                                                   const Properties& tls = {});
  // Ends the session in order.
  ~ToolSession();
  ToolSession(const ToolSession&) = delete;
  ToolSession& operator=(const ToolSession&) = delete;

  ZookeeperSession& session() { return client_; }
  // Waits until `is_done` of what was started. NETWORK_EXCEPTION: no answer came; it names the
  // ensemble, and why if that is known.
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
  std::unique_ptr<ZookeeperTunnel>
      tunnel_;  // nullptr: connections are neither encrypted nor logged in
  ZookeeperClient client_;
};

}  // namespace quokka
