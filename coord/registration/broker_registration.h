// /brokers/ids/<id>: the broker's ephemeral znode, kept there as long as the broker runs. It is written again when its session has expired, and when somebody
// deleted it. Its creation is one life of the broker; the transaction that created it is the broker epoch (KIP-380).
//
// If another session holds the id and was ours, the znode is deleted and written anew (KAFKA-7165). If it was not, another broker runs under this id. Then the
// start fails (await_free_broker_id comes first and waits for the sessions of dead brokers); later it is tried again without end, since a stop would take
// replicas offline.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coord/session/zookeeper_session.h"
#include "coord/znodes/broker.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/scope.h"

namespace quokka {

// Used on the session's loop.
class BrokerRegistration final : public ZookeeperListener {
 public:
  // `broker` without its timestamp, which is that of each registration. The session outlives this.
  BrokerRegistration(ZookeeperSession& session, Loop& loop, BrokerId id, znodes::Broker broker);
  ~BrokerRegistration();
  BrokerRegistration(const BrokerRegistration&) = delete;
  BrokerRegistration& operator=(const BrokerRegistration&) = delete;

  // Refuses endpoints that another live broker advertises, then registers. Once. After success, registrations after an expiry follow by
  // themselves.
  void start(Function<void(Result<BrokerEpoch>)> done);
  // Called after every registration, the first included, before `done`: what was learnt under the old session is to be learnt anew.
  void on_registered(Function<void(BrokerEpoch)> callback) { registered_ = std::move(callback); }
  // Called when the session has expired, or no ZooKeeper server has answered for its timeout. An outage of all servers must not stop producers, so
  // leaders go on. If only this broker is cut off, its followers have other leaders by then, and records with acks=all are not acknowledged.
  void on_unseen(Task callback) { unseen_ = std::move(callback); }
  // Called when a ZooKeeper server has shown that a registration ended without the broker's doing: others may take this broker for dead, and its
  // leaderships for theirs.
  void on_lost(Function<void(BrokerEpoch)> callback) { lost_ = std::move(callback); }

  // Advertised listeners changed at run time: rewritten in place, the epoch stays. While not registered it is what will be registered.
  void rewrite(znodes::Broker broker, Function<void(Status)> done);

  BrokerId id() const { return id_; }
  // -1 while not registered under the present session.
  BrokerEpoch epoch() const { return epoch_; }

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

 private:
  void check_endpoints(size_t next, std::vector<std::string> brokers);
  void on_other_broker(BrokerId other, const std::string& json);
  void create();
  void look();
  void on_owner(const ZnodeData& data, const ZnodeStat& stat);
  void take_over(const ZnodeStat& stat);
  void become_registered(BrokerEpoch epoch);
  void lose();
  void retry_later(const std::string& why);
  void fail(Error error);
  std::string encoded();

  ZookeeperSession& session_;
  Loop& loop_;
  const BrokerId id_;
  const std::string path_;
  znodes::Broker broker_;
  Function<void(Result<BrokerEpoch>)> done_;  // set during the start
  Function<void(BrokerEpoch)> registered_;
  Task unseen_;
  Function<void(BrokerEpoch)> lost_;
  BrokerEpoch epoch_;
  BrokerEpoch lost_epoch_;   // of the registration that was lost last
  BrokerEpoch unconfirmed_;  // the registration of an expired session, until a server tells what has become of it
  bool started_ = false;
  bool endpoints_checked_ = false;
  bool watching_ = false;  // the znode: ours, or that of another owner that may go
  Scope scope_;
  Scope attempt_{loop_};  // restarts when an attempt to register is over
  Scope::Timer retry_{attempt_};
};

}  // namespace quokka
