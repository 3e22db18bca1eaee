#include "coord/failover/report_board.h"

#include <algorithm>
#include <utility>

#include "coord/znodes/paths.h"
#include "protocol/base/invariants.h"
#include "protocol/base/log.h"

namespace quokka {
namespace {

// One listing must return the names of all reports, and jute.maxbuffer is 1 MB by default.
constexpr size_t kClusterReportsMax = 12'000;

std::string report_path(const std::string& name) {
  return znodes::child_path(znodes::kFailureReports, name);
}

}  // namespace

ReportBoard::ReportBoard(ZookeeperSession& session, Loop& loop, BrokerId self, Task changed)
    : session_(session), self_(self), changed_(std::move(changed)), scope_(loop) {
  session_.add_listener(*this);
}

ReportBoard::~ReportBoard() { session_.remove_listener(*this); }

void ReportBoard::publish(const std::vector<FailureReport>& own) {
  wanted_.clear();
  for (const FailureReport& report : own)
    wanted_.emplace(znodes::failure_report_name(report), report);
  advance();
}

void ReportBoard::tick() {
  // This broker evidently has ZooKeeper, and the witness may have failed since its report.
  for (const auto& [name, dated] : listed_)
    if (dated.report.evidence == Evidence::absent && dated.report.subject.id == self_ &&
        session_.is_connected())
      session_.remove(report_path(name), kAnyVersion, [](ZkOutcome) {});
  has_failed_ = false;
  advance();
}

std::vector<DatedReport> ReportBoard::reports() const {
  std::vector<DatedReport> found;
  for (const auto& [name, dated] : listed_) found.push_back(dated);
  return found;
}

size_t ReportBoard::quota(size_t brokers) const {
  const auto own = std::ranges::count_if(
      listed_, [this](const auto& each) { return each.second.report.witness.id == self_; });
  const size_t room = kClusterReportsMax - std::min(kClusterReportsMax, listed_.size());
  return static_cast<size_t>(own) + room / (brokers + 1);
}

void ReportBoard::on_session(SessionEvent event) {
  if (event == SessionEvent::expired) {
    scope_.restart();
    operations_ = 0;
    is_reading_ = false;
    next_.clear();
    listed_.clear();
    scope_.post([this] { changed_(); });
  }
  is_outdated_ = true;
  if (event == SessionEvent::established || event == SessionEvent::reconnected) tick();
}

void ReportBoard::on_watch(WatchEvent, const std::string& path) {
  if (path != znodes::kFailureReports) return;
  is_outdated_ = true;
  advance();
}

// Nothing begins while the session is disconnected, because the session would queue a write and
// might send it after the report has become obsolete.
void ReportBoard::advance() {
  const CheckedEvent event(*this);
  if (operations_ > 0 || has_failed_ || !session_.is_connected()) return;
  if (is_outdated_) return read();
  write();
}

void ReportBoard::read() {
  is_outdated_ = false;
  is_reading_ = true;
  ++operations_;
  const std::string path(znodes::kFailureReports);
  const auto on_children = [this, path](ZkOutcome outcome, const std::vector<std::string>& names,
                                        const ZnodeStat&) {
    if (outcome == ZkOutcome::ok) on_listed(names);
    if (outcome != ZkOutcome::no_node) return end_operation(outcome);
    session_.exists(path, Watch::yes, scope_.bind([this](ZkOutcome found, const ZnodeStat&) {
      if (found == ZkOutcome::ok) is_outdated_ = true;
      end_operation(found);
    }));
  };
  session_.get_children(path, Watch::yes, scope_.bind(on_children));
}

void ReportBoard::on_listed(const std::vector<std::string>& names) {
  for (const std::string& name : names) {
    if (const auto known = listed_.find(name); known != listed_.end()) {
      next_.insert(*known);
    } else if (const std::optional<FailureReport> report =
                   znodes::parse_failure_report_name(name)) {
      DatedReport dated{*report, scope_.loop().now() - report->age};
      if (report->evidence == Evidence::disk)
        read_disks(name, std::move(dated));
      else
        next_.emplace(name, std::move(dated));
    }
  }
}

void ReportBoard::read_disks(const std::string& name, DatedReport dated) {
  ++operations_;
  auto on_data = [this, name, dated = std::move(dated)](ZkOutcome outcome, const ZnodeData& data,
                                                        const ZnodeStat&) mutable {
    if (outcome == ZkOutcome::ok) {
      // A report that cannot be parsed stands for the whole broker.
      if (Result<HungDisks> disks = znodes::parse_hung_disks(report_path(name), data.value_or("")))
        dated.report.disks = *std::move(disks);
      next_.emplace(name, std::move(dated));
    }
    end_operation(outcome);
  };
  session_.get(report_path(name), Watch::no, scope_.bind(std::move(on_data)));
}

// New reports come first, so that one that replaces another leaves no gap.
void ReportBoard::write() {
  for (const auto& [name, report] : wanted_)
    if (!listed_.contains(name)) create(name, report);
  for (const auto& [name, dated] : listed_) {
    if (dated.report.witness.id != self_ || wanted_.contains(name)) continue;
    ++operations_;
    session_.remove(report_path(name), kAnyVersion,
                    scope_.bind([this](ZkOutcome outcome) { end_operation(outcome); }));
  }
  if (operations_ > 0) is_outdated_ = true;
}

void ReportBoard::create(const std::string& name, const FailureReport& report) {
  ++operations_;
  const auto on_created = [this](ZkOutcome outcome, const std::string&) {
    if (outcome != ZkOutcome::no_node) return end_operation(outcome);
    // The report is created again after the next read.
    session_.create(std::string(znodes::kFailureReports), std::nullopt, CreateMode::persistent,
                    scope_.bind([this](ZkOutcome made, const std::string&) {
                      end_operation(made == ZkOutcome::no_node ? ZkOutcome::failed : made);
                    }));
  };
  const ZnodeData data =
      report.evidence == Evidence::disk ? ZnodeData(znodes::encode(report.disks)) : std::nullopt;
  session_.create(report_path(name), data, CreateMode::ephemeral, scope_.bind(on_created));
}

void ReportBoard::end_operation(ZkOutcome outcome) {
  const CheckedEvent event(*this);
  const bool is_known = outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node ||
                        outcome == ZkOutcome::node_exists;
  if (!is_known) has_failed_ = is_outdated_ = true;
  if (!is_known && outcome != ZkOutcome::connection_loss && outcome != ZkOutcome::session_expired)
    log_warn_every(Duration::seconds(60),
                   "Cannot use znode {}: {}. A failover waits for the ZooKeeper session timeout "
                   "until that works. Check the ACL of that znode and of its parent",
                   znodes::kFailureReports, outcome);
  if (--operations_ > 0) return;
  std::map<std::string, DatedReport> next = std::exchange(next_, {});
  const bool has_changed = std::exchange(is_reading_, false) && !has_failed_ && next != listed_;
  if (has_changed) listed_ = std::move(next);
  advance();
  if (has_changed) changed_();
}

void ReportBoard::check_invariants() const {
  QUOKKA_CHECK(!is_reading_ || operations_ > 0, "a read would never end");
  QUOKKA_CHECK(is_reading_ || next_.empty(), "the next read would include outdated reports");
  QUOKKA_CHECK(is_outdated_ || !has_failed_, "a failed operation would not be followed by a read");
  QUOKKA_CHECK(is_outdated_ || is_reading_ || operations_ == 0,
               "a write would not be followed by a read");
}

}  // namespace quokka
