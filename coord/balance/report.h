// The balancer's response to a command or a status request. The tools print it, and the dashboard
// shows it. PURE.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coord/balance/plan.h"

namespace quokka {

enum class BalanceState : uint8_t {
  idle,
  working,  // moves are planned or in progress
  waiting,  // work remains, and is expected to continue by itself; `notes` or `blocked` say why
  paused,
  blocked,  // work remains that cannot continue until an operator acts
};

struct BrokerReport {
  BrokerId id;
  std::string rack{};  // "" if it has none, or if it is not live
  bool is_live = true;
  bool is_decommissioned = false;
  bool is_in_maintenance = false;
  // It is decommissioned and has no replica, or it is in maintenance and leads no partition.
  bool may_stop = false;
  int32_t disk_percent = -1;  // of its fullest log directory; -1 if it is not known
  BrokerShare now{};
  BrokerShare after{};  // once all moves of this report are complete

  bool operator==(const BrokerReport&) const = default;
};

struct MoveReport {
  TopicPartition partition;
  MoveReason reason = MoveReason::balance;
  // The replicas. For a move between log directories, both name only its broker.
  std::vector<BrokerId> from{}, to{};
  std::string from_dir{}, to_dir{};  // set only for a move between log directories
  int64_t bytes = 0;
  int64_t copied_bytes = 0;
  bool is_running = false;
  std::string stall{};  // why a running move makes no progress; "" if it does

  bool operator==(const MoveReport&) const = default;
};

// The totals of all moves, also of those that the report does not list.
struct BalanceProgress {
  int64_t moves_left = 0;  // running or queued
  int64_t moves_running = 0;
  int64_t moves_stalled = 0;
  int64_t bytes_left = 0;
  // Since the balancer was last idle. A new controller starts at 0.
  int64_t moves_done = 0;
  int64_t bytes_done = 0;
  int64_t bytes_per_second = 0;  // measured, of all running moves together
  int64_t seconds_left = 0;      // estimated from the throttle and the busiest broker
  int64_t partitions_blocked = 0;

  bool operator==(const BalanceProgress&) const = default;
};

struct BalanceReport {
  static constexpr size_t kListedMax = 10'000;  // of `moves`, and of `blocked`

  BrokerId controller;
  bool is_automatic = false;  // quokka.balance.mode is auto
  // The report shows what a command would do. Nothing has been changed.
  bool is_dry_run = false;
  BalanceState state = BalanceState::idle;
  int64_t throttle = 0;  // bytes per second for each broker
  // Sentences about the requested work, and about why it waits or has stopped.
  std::vector<std::string> notes{};
  BalanceProgress progress{};
  std::vector<BrokerReport> brokers{};  // ascending by id
  std::vector<MoveReport> moves{};      // the running ones come first
  std::vector<BlockedMove> blocked{};
  // Balancing cannot finish until a broker can use the object store. Other moves may be running.
  bool awaits_store = false;

  bool operator==(const BalanceReport&) const = default;
};

}  // namespace quokka
