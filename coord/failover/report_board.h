// Publishes this broker's failure reports in ZooKeeper, and follows those of all brokers.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "coord/failover/accusations.h"
#include "coord/session/zookeeper_session.h"
#include "protocol/base/scope.h"

namespace quokka {

// Reports travel through ZooKeeper because it is the one party that every broker can still reach: a
// new controller finds them there, and a suspect learns of them although the others cannot reach
// it. ZooKeeper is used only when a report begins or ends.
//
// FailoverSubsystem owns it and calls it on the coordination loop.
class ReportBoard final : public ZookeeperListener {
 public:
  // `changed` runs after reports() has changed, never within a call. The references must outlive
  // this object.
  ReportBoard(ZookeeperSession& session, Loop& loop, BrokerId self, Task changed);
  ~ReportBoard();
  ReportBoard(const ReportBoard&) = delete;
  ReportBoard& operator=(const ReportBoard&) = delete;

  // Replaces all reports of this broker, including those of its earlier registrations.
  void publish(const std::vector<FailureReport>& own);
  // Reads the reports for the first time, and repeats what has failed. Call it regularly.
  void tick();
  std::vector<DatedReport> reports() const;
  // Returns how many reports this broker may have. All `brokers` may add some at the same time.
  size_t quota(size_t brokers) const;

  void on_session(SessionEvent event) override;
  void on_watch(WatchEvent event, const std::string& path) override;

  // See protocol/base/invariants.h.
  void check_invariants() const;

 private:
  void advance();
  void read();
  void on_listed(const std::vector<std::string>& names);
  void read_disks(const std::string& name, DatedReport dated);
  void write();
  void create(const std::string& name, const FailureReport& report);
  void end_operation(ZkOutcome outcome);

  ZookeeperSession& session_;
  const BrokerId self_;
  Task changed_;
  std::map<std::string, FailureReport> wanted_;  // by the name of the znode
  std::map<std::string, DatedReport> listed_;    // the reports in ZooKeeper, also by name
  std::map<std::string, DatedReport> next_;      // replaces listed_ when the reads have ended
  size_t operations_ = 0;                        // in flight
  bool is_reading_ = false;
  bool is_outdated_ = true;
  bool has_failed_ = false;  // an operation failed, so the next one waits for tick()
  Scope scope_;              // restarts when the session expires
};

}  // namespace quokka
