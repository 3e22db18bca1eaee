#include "broker/balance/intention_watch.h"

#include <utility>

#include "coord/balance/balance_json.h"
#include "protocol/base/log.h"

namespace quokka {

IntentionWatch::IntentionWatch(ZookeeperSession& session, Task on_read)
    : session_(session), on_read_(std::move(on_read)) {
  session_.add_listener(*this);
}

IntentionWatch::~IntentionWatch() { session_.remove_listener(*this); }

void IntentionWatch::refresh(Task done) {
  waiting_.push_back(std::move(done));
  read();
}

void IntentionWatch::tick() {
  if (has_failed_ && !is_reading_ && session_.is_connected()) refresh(nullptr);
}

void IntentionWatch::on_session(SessionEvent event) {
  if (event == SessionEvent::established) refresh(nullptr);
}

void IntentionWatch::on_watch(WatchEvent, const std::string& path) {
  if (path == kBalanceIntentionsPath) refresh(nullptr);
}

void IntentionWatch::read() {
  if (is_reading_ || waiting_.empty()) return;
  is_reading_ = true;
  // Only exists() leaves a watch on a znode that is missing, and the read must come after it.
  const std::string path(kBalanceIntentionsPath);
  session_.exists(path, Watch::yes,
                  [this, path, served = std::exchange(waiting_, {})](ZkOutcome found,
                                                                     const ZnodeStat&) mutable {
                    auto finish = [this, served = std::move(served)](ZkOutcome outcome,
                                                                     const ZnodeData& data,
                                                                     const ZnodeStat&) mutable {
                      is_reading_ = false;
                      on_data(outcome, data);
                      for (Task& done : served)
                        if (done) done();
                      read();
                    };
                    if (found != ZkOutcome::ok) return finish(found, std::nullopt, {});
                    session_.get(path, Watch::yes, std::move(finish));
                  });
}

void IntentionWatch::on_data(ZkOutcome outcome, const ZnodeData& data) {
  has_failed_ = outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node;
  if (has_failed_) {
    if (outcome != ZkOutcome::session_expired)
      log_warn_every(Duration::seconds(60), "Cannot read znode {}: {}. The broker tries again",
                     kBalanceIntentionsPath, outcome);
    return;
  }
  if (Result<BalanceIntentions> parsed = parse_balance_intentions(data.value_or(""))) {
    intentions_ = *std::move(parsed);
    MutexLock lock(mutex_);
    decommissioned_ = intentions_.decommissioned;
    in_maintenance_ = intentions_.maintenance;
  } else {
    log_error("Keeping the balancer's last known intentions. {} Correct or delete the znode",
              parsed.error().message);
  }
  on_read_();
}

std::set<BrokerId> IntentionWatch::decommissioned() const {
  MutexLock lock(mutex_);
  return decommissioned_;
}

std::set<BrokerId> IntentionWatch::in_maintenance() const {
  MutexLock lock(mutex_);
  return in_maintenance_;
}

}  // namespace quokka
