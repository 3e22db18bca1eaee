#include "broker/link/link_store.h"

#include <utility>

#include "coord/link/link_znode.h"
#include "coord/session/compare_and_set.h"
#include "protocol/base/log.h"

namespace quokka::links {
namespace {

size_t extent_of(const std::optional<Link>& link) {
  if (!link) return 0;
  size_t extent = link->acls.size();
  for (const auto& [topic, mirror] : link->mirrors)
    extent += static_cast<size_t>(mirror.partition_count);
  return extent;
}

Result<ZnodeWrite> edit_znode(const std::string& link_name, const StoredZnode& now,
                              const LinkStore::Edit& edit) {
  std::optional<Link> before;
  if (now.exists) {
    Result<Link> stored = decode_link(link_name, now.data.value_or(""));
    if (!stored) return stored.error();
    before = *std::move(stored);
  }
  std::optional<Link> after = before;
  if (const Status edited = edit(after); !edited) return edited.error();
  if (after == before) return ZnodeWrite();
  if (!after) return ZnodeWrite{{now.remove()}};
  Result<std::string> data = encode_link(*after, extent_of(after) > extent_of(before));
  if (!data) return data.error();
  return ZnodeWrite{{now.put(*std::move(data))}};
}

}  // namespace

LinkStore::LinkStore(Loop& loop, ZookeeperSession& session, Task on_read)
    : loop_(loop), session_(session), on_read_(std::move(on_read)) {
  session_.add_listener(*this);
}

LinkStore::~LinkStore() { session_.remove_listener(*this); }

LinkPtr LinkStore::find(const std::string& link_name) const {
  const auto found = links_.find(link_name);
  return found == links_.end() ? nullptr : found->second;
}

void LinkStore::refresh(Function<void(Status)> done) {
  waiting_.push_back(std::move(done));
  read();
}

void LinkStore::tick() {
  if (has_failed_ && served_.empty() && session_.is_connected()) refresh(nullptr);
}

void LinkStore::on_session(SessionEvent event) {
  if (event == SessionEvent::established) refresh(nullptr);
}

void LinkStore::on_watch(WatchEvent, const std::string& path) {
  if (path.starts_with(kLinksPath) && waiting_.empty()) refresh(nullptr);
}

void LinkStore::read() {
  if (!served_.empty() || waiting_.empty()) return;
  served_ = std::exchange(waiting_, {});
  next_.clear();
  parsed_ = {};
  // Only exists() leaves a watch on a znode that is missing.
  session_.exists(std::string(kLinksPath), Watch::yes, [this](ZkOutcome found, const ZnodeStat&) {
    if (found != ZkOutcome::ok) return finish_read(found);
    session_.get_children(
        std::string(kLinksPath), Watch::yes,
        [this](ZkOutcome listed, const std::vector<std::string>& names, const ZnodeStat&) {
          if (listed != ZkOutcome::ok || names.empty()) return finish_read(listed);
          read_links(names);
        });
  });
}

void LinkStore::read_links(const std::vector<std::string>& names) {
  pending_ = names.size();
  failure_ = ZkOutcome::ok;
  for (const std::string& each : names)
    session_.get(link_path(each), Watch::yes,
                 [this, each](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
                   on_link(each, outcome, data, stat);
                   if (--pending_ == 0) finish_read(failure_);
                 });
}

void LinkStore::on_link(const std::string& link_name, ZkOutcome outcome, const ZnodeData& data,
                        const ZnodeStat& stat) {
  if (outcome != ZkOutcome::ok) {
    if (outcome != ZkOutcome::no_node) failure_ = outcome;
    return;
  }
  const LinkPtr known = find(link_name);
  if (known) next_[link_name] = known;
  if (known && known->revision == stat.mzxid) return;
  Result<Link> link = decode_link(link_name, data.value_or(""));
  if (!link) {
    parsed_ = Error{link.code(), link.error().message +
                                     " Without it, the link's mirrors would take writes. Repair "
                                     "the znode, or delete it to make them ordinary topics."};
    return log_error("{}", parsed_.error().message);
  }
  link->revision = stat.mzxid;
  next_[link_name] = std::make_shared<const Link>(*std::move(link));
}

void LinkStore::finish_read(ZkOutcome outcome) {
  has_failed_ = outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node;
  Status status = parsed_;
  if (has_failed_)
    status = Error{ErrorCode::REQUEST_TIMED_OUT,
                   fmt::format("Cannot read znode {}: {}.", kLinksPath, quokka::name(outcome))};
  else
    links_ = std::move(next_);
  std::vector<Function<void(Status)>> served = std::exchange(served_, {});
  if (!has_failed_) on_read_();
  for (Function<void(Status)>& done : served)
    if (done) done(status);
  read();
}

Async<Status> LinkStore::edit(std::string link_name, const Edit& edit) {
  Awaited<Status> write(loop_), reading(loop_);
  auto guarded = [&,
                  ticket = write.scope().ticket()](const StoredZnode& now) -> Result<ZnodeWrite> {
    if (!ticket.is_valid()) return Error{ErrorCode::NOT_CONTROLLER, "The command has ended."};
    return edit_znode(link_name, now, edit);
  };
  compare_and_set(session_, link_path(link_name), std::move(guarded), write.callback());
  const Status written = co_await write;
  if (!written) co_return written;
  refresh(reading.callback());
  const Status status = co_await reading;
  // The damaged znode of another link must not fail this change.
  co_return status.code() == ErrorCode::REQUEST_TIMED_OUT ? status : Status();
}

}  // namespace quokka::links
