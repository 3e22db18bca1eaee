#include "coord/registration/registration_watch.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "coord/znodes/paths.h"

namespace quokka {

RegistrationWatch::RegistrationWatch(ZookeeperSession& session, Observer observer)
    : session_(session), observer_(std::move(observer)) {
  session_.add_listener(*this);
}

RegistrationWatch::~RegistrationWatch() { session_.remove_listener(*this); }

void RegistrationWatch::on_session(SessionEvent event) {
  if (event == SessionEvent::established) read_all();
}

void RegistrationWatch::on_watch(WatchEvent, const std::string& path) {
  if (path != znodes::kBrokerIds) return;
  if (reads_pending_ > 0)
    is_outdated_ = true;
  else
    list();
}

void RegistrationWatch::tick() {
  if (needs_retry_) read_all();
}

void RegistrationWatch::read_all() {
  reads_.restart();
  listing_.reset();
  list();
}

void RegistrationWatch::list() {
  needs_retry_ = is_outdated_ = false;
  reads_pending_ = 1;
  session_.get_children(
      std::string(znodes::kBrokerIds), Watch::yes,
      reads_.bind([this](ZkOutcome outcome, std::vector<std::string> ids, const ZnodeStat& parent) {
        if (is_usable(outcome)) on_listed({{ids.begin(), ids.end()}, parent});
      }));
}

// An id that is in both lists may still have been registered again in between, by other software.
// The parent has then counted more changes than the two lists show.
void RegistrationWatch::on_listed(Listing listing) {
  bool shows_all_changes = listing_ && listing_->parent.czxid == listing.parent.czxid;
  if (shows_all_changes) {
    std::vector<std::string> changed;
    std::ranges::set_symmetric_difference(listing_->ids, listing.ids, std::back_inserter(changed));
    shows_all_changes = int64_t{listing.parent.children_version} ==
                        listing_->parent.children_version + std::ssize(changed);
  }
  std::erase_if(known_, [&](const auto& each) {
    return !shows_all_changes || !listing.ids.contains(each.first);
  });
  listing_ = std::move(listing);
  for (const std::string& id : listing_->ids)
    if (!known_.contains(id)) read(id);
  end_read();
}

void RegistrationWatch::read(const std::string& id) {
  ++reads_pending_;
  session_.get(znodes::child_path(znodes::kBrokerIds, id), Watch::no,
               reads_.bind([this, id](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) {
                 if (!is_usable(outcome)) return;
                 if (outcome == ZkOutcome::ok)
                   known_.emplace(id, znodes::parse_broker(BrokerId(-1), data.value_or("")));
                 end_read();
               }));
}

// After a failure, the observer keeps its last registrations.
bool RegistrationWatch::is_usable(ZkOutcome outcome) {
  if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node) return true;
  needs_retry_ = outcome != ZkOutcome::session_expired;
  reads_.restart();
  reads_pending_ = 0;
  return false;
}

void RegistrationWatch::end_read() {
  if (--reads_pending_ > 0) return;
  // Brokers that have come and gone during the reads could leave a set that never existed.
  is_outdated_ ? list() : observer_(known_);
}

}  // namespace quokka
