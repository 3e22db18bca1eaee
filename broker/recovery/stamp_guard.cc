#include "broker/recovery/stamp_guard.h"

#include <algorithm>

#include "broker/log/log_directories.h"
#include "coord/recovery/metadata_recovery.h"

namespace quokka {
namespace {

constexpr Duration kStampWriteRetry = Duration::millis(100);

// The coordinators may use the reserve.
bool may_take_records(const DirectoryHealthPtr& directory) {
  return !directory->offline() && directory->space().level() != SpaceLevel::critical;
}

}  // namespace

// A late response of an earlier controller must not replace the stamp of its successor.
void StampGuard::store(const TermStamp& stamp, Task done) {
  if (is_stopped_ || durable_term_.covers(stamp)) return done();
  if (!stamp_.term.covers(stamp) && stamp.epoch() >= stamp_.term.epoch()) {
    stamp_.term = stamp;
    if (context_.loop().now() < doubts_terms_until_) {
      untrusted_until_ = kAllControllers;
      compare_();
    }
  }
  write(std::move(done));
}

void StampGuard::store_foreign_roles(Task done) {
  if (is_stopped_) return done();
  stamp_.foreign_count = MetadataStamp::kNextCount;
  write(std::move(done));
}

void StampGuard::write(Task done) {
  auto& directories = context_.services().get<LogDirectories>();
  auto written = [this, &directories, stored = stamp_.term,
                  done = std::move(done)](const Status& status) mutable {
    if (status) durable_term_ = stored;
    if (status || std::ranges::none_of(directories.directories(), may_take_records)) return done();
    scope_.call_after(kStampWriteRetry,
                      [this, done = std::move(done)]() mutable { write(std::move(done)); });
  };
  directories.store_stamp(stamp_, scope_.bind(std::move(written)));
}

void StampGuard::prepare_producer_ids(Function<void(Status)> done) {
  if (is_stopped_ || !must_skip_producer_ids_) return done({});
  skip_lost_producer_ids(context_.services().get<ZookeeperSession>(), stamp_.producer_id_max,
                         context_.ports().random.next(),
                         scope_.bind([this, before = reconnections_,
                                      done = std::move(done)](const Status& status) mutable {
                           must_skip_producer_ids_ = !status || reconnections_ != before;
                           done(status);
                         }));
}

void StampGuard::on_disconnected() {
  untrusted_until_ = kAllControllers;
  ended_term_ = {};
}

void StampGuard::on_reconnected(Duration session_timeout) {
  on_disconnected();
  ++reconnections_;
  must_skip_producer_ids_ = true;
  doubts_terms_until_ = context_.loop().now() + session_timeout;
}

void StampGuard::on_recovered(ControllerEpoch ended_term) {
  ended_term_ = ended_term;
  stamp_.term = durable_term_ = {};
}

void StampGuard::stop() {
  is_stopped_ = true;
  scope_.close();
}

}  // namespace quokka
