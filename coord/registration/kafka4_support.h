// Finds out whether every broker of the cluster has the features of Kafka 4.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"

namespace quokka {

// Watches the registrations of the brokers. The coordination subsystem owns it and calls it on the
// session's loop.
class Kafka4Support final : public ZookeeperListener {
 public:
  // Receives each change: a clause that names a broker without the features, or an empty string.
  using Report = Function<void(std::string obstacle)>;

  Kafka4Support(ZookeeperSession& session, Report report);
  ~Kafka4Support();
  Kafka4Support(const Kafka4Support&) = delete;
  Kafka4Support& operator=(const Kafka4Support&) = delete;

  void start() { read_all(); }
  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  void read_all();
  void read(std::vector<std::string> ids);
  void conclude(std::string obstacle);

  ZookeeperSession& session_;
  Report report_;
  std::optional<std::string> obstacle_;
  // Callbacks hold a weak pointer, which expires when the next round of reads begins.
  std::shared_ptr<bool> round_;
};

}  // namespace quokka
