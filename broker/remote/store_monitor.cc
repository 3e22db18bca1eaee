#include "broker/remote/store_monitor.h"

#include "coord/remote/layout.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

Error store_znode_error(ZkOutcome outcome) {
  return {ErrorCode::NETWORK_EXCEPTION, fmt::format("the znode {} cannot be accessed: {}",
                                                    remote_layout::kStoreZnode, name(outcome))};
}

}  // namespace

void StoreMonitor::poll() {
  if (is_checking_ || (context_.loop.now() < due_ && !is_suspected_)) return;
  is_checking_ = true;
  needs_znode_ ? read_znode() : check();
}

void StoreMonitor::read_znode() {
  const auto on_read = [this](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) {
    if (outcome == ZkOutcome::no_node) return establish();
    if (outcome != ZkOutcome::ok) return finish(store_znode_error(outcome));
    const auto marker = parse_store_marker(remote_layout::kStoreZnode, data.value_or(""));
    if (!marker) return finish(invalid_config(marker.error().message));
    context_.identity.expect(*marker);
    needs_znode_ = false;
    check();
  };
  zookeeper_.get(std::string(remote_layout::kStoreZnode), Watch::no, scope_.bind(on_read));
}

// If brokers see different stores, the first znode wins, and the others fail their checks.
void StoreMonitor::establish() {
  const auto on_created = [this](ZkOutcome outcome, const std::string&) {
    if (outcome == ZkOutcome::ok || outcome == ZkOutcome::node_exists) return read_znode();
    finish(store_znode_error(outcome));
  };
  scope_.on_pool(
      pool_, [this] { return context_.identity.establish(context_.random); },
      [this, on_created](const Result<StoreMarker>& marker) {
        if (!marker) return finish(marker.error());
        zookeeper_.create(std::string(remote_layout::kStoreZnode), encode_store_marker(*marker),
                          CreateMode::persistent, scope_.bind(on_created));
      });
}

void StoreMonitor::check() {
  scope_.on_pool(
      pool_, [this] { return context_.identity.check_writable(); },
      [this](const Status& status) { on_checked(status); });
}

void StoreMonitor::on_checked(const Status& status) {
  const bool is_full = status.code() == kStoreFull;
  finish(is_full ? Status() : status);
  const MutexLock lock(mutex_);
  if (is_full && !full_) {
    log_error("Remote storage is full, so uploads wait, while reads and deletions go on: {}",
              status.error().message);
  }
  if (status && full_) log_info("Remote storage at {} takes writes again", context_.store.url());
  if (status || is_full) full_ = is_full ? std::optional(status.error()) : std::nullopt;
}

void StoreMonitor::finish(const Status& status) {
  const MonoTime now = context_.loop.now();
  if (status && !is_usable_) log_info("Remote storage at {} is available", context_.store.url());
  is_checking_ = false;
  is_usable_ = status.ok();
  is_suspected_ = false;
  failures_ = status ? 0 : failures_ + 1;
  due_ = now + (status ? context_.settings.interval
                       : context_.settings.delay_after(failures_, context_.random));
  // The operator may delete the znode to accept another store.
  if (status.code() == ErrorCode::INVALID_CONFIG) needs_znode_ = true;

  const MutexLock lock(mutex_);
  if (status) return error_.reset();
  if (!error_) failing_since_ = now;
  if (!error_ || error_->code != status.code()) {
    log_error("Remote storage is unavailable, so uploads wait and local segments are kept: {}",
              status.error().message);
  }
  error_ = status.error();
}

StoreStatus StoreMonitor::status() const {
  const MutexLock lock(mutex_);
  return {context_.store.url(), error_, error_ ? context_.loop.now() - failing_since_ : Duration(),
          full_, !error_ && !is_usable_};
}

}  // namespace quokka
