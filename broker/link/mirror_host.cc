#include "broker/link/mirror_host.h"

#include <utility>

#include "broker/replica/replica_table.h"

namespace quokka::links {
namespace {

// The controller's requests come in bursts.
constexpr Duration kRolesSettle = Duration::millis(20);
constexpr Duration kSealWait = Duration::seconds(1), kSealCheck = Duration::millis(10);

class RoleWaiter final : public FetchWaiter {
 public:
  RoleWaiter(Loop& loop, Task task) : loop_(loop), task_(std::move(task)) {}
  void wake() override { loop_.post(std::move(task_)); }

 private:
  Loop& loop_;
  Task task_;
};

}  // namespace

void MirrorHost::set_links(const LinkTable& links, int64_t bytes_max) {
  if (scope_.is_closed()) return;
  std::erase_if(fetchers_, [&](const auto& each) {
    const auto link = links.find(each.first);
    return link == links.end() || !each.second->can_take(*link->second);
  });
  if (!links.empty() && !std::exchange(is_watching_, true)) watch_roles();
  for (const auto& [name, link] : links) {
    std::unique_ptr<LinkFetcher>& fetcher = fetchers_[name];
    if (!fetcher) fetcher = std::make_unique<LinkFetcher>(context_, loop(), tails_, link);
    fetcher->set_link(link, bytes_max);
  }
}

void MirrorHost::watch_roles() {
  waiter_ = std::make_shared<RoleWaiter>(loop(), scope_.bind([this] {
    scope_.call_after(kRolesSettle, [this] {
      is_watching_ = !fetchers_.empty();
      if (is_watching_) watch_roles();
      for (const auto& [name, fetcher] : fetchers_) fetcher->find_partitions();
    });
  }));
  ControlNews& news = context_.services().get<ReplicaTable>().control_news();
  if (!news.park(waiter_, news.revision())) waiter_->wake();
}

void MirrorHost::obey(const LinkOrders& orders, Reported done) {
  if (const auto found = fetchers_.find(orders.link); found != fetchers_.end()) {
    found->second->allow_differences(orders.realigned, orders.realignment);
    found->second->seal(orders.seals);
  }
  report(orders.link, loop().now() + (orders.seals.empty() ? Duration() : kSealWait),
         std::move(done));
}

void MirrorHost::report(const std::string& link, MonoTime deadline, Reported done) {
  const auto found = fetchers_.find(link);
  if (found == fetchers_.end()) return done({});
  if (loop().now() >= deadline || !found->second->is_sealing())
    return done(found->second->progress());
  scope_.call_after(kSealCheck, [this, link, deadline, done = std::move(done)]() mutable {
    report(link, deadline, std::move(done));
  });
}

void MirrorHost::stop(Task done) {
  scope_.close();
  fetchers_.clear();
  tails_.stop(std::move(done));
}

}  // namespace quokka::links
