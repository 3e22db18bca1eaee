// A share consumer for the queue workloads. It speaks the protocol over any loop and network.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "integration-tests/simulation/queue/queue_session.h"

namespace quokka {

// Joins the group, follows its assignment and the metadata, and keeps a QueueSession with each
// leader. Now and then it leaves, hangs or crashes, and joins again as another member. Only the
// client's loop may call it.
class QueueMember {
 public:
  // `client` must outlive it. Member ids begin with `name`.
  QueueMember(QueueClient& client, std::string name);
  ~QueueMember();
  QueueMember(const QueueMember&) = delete;
  QueueMember& operator=(const QueueMember&) = delete;

  int deaths() const { return deaths_; }

 private:
  struct Leader {
    int broker = -1;
    QueueSession::Assigned assigned;
  };

  void begin_life();
  void tick();
  void die();
  void find_coordinator();
  void heartbeat();
  void refresh_metadata();
  void assign_sessions();
  ClientConnection& connection(int broker);
  ClientConnection& any_connection();

  QueueClient& client_;
  const std::string name_;
  Loop::TimerId timer_ = 0;
  int deaths_ = 0;

  std::string member_;
  int32_t member_epoch_ = 0;
  int coordinator_ = -1;
  bool awaits_coordinator_ = false;
  std::optional<MonoTime> next_life_;  // set while the member is dead
  std::set<std::pair<Uuid, PartitionIndex>> assignment_;
  std::map<TopicPartition, Leader> leaders_;
  std::map<int, std::unique_ptr<ClientConnection>> connections_;  // those without a session
  std::map<int, std::unique_ptr<QueueSession>> sessions_;
};

}  // namespace quokka
