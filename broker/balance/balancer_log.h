// Logs what the balancer decides: each new plan, the end of its work, and why work does not
// progress. The controller logs the reassignments themselves.
//
// BalancerShell owns it. It runs on the coordination loop.
#pragma once

#include <cstddef>
#include <string>

#include "coord/balance/balancer_core.h"

namespace quokka {

class BalancerLog {
 public:
  void on_planned(const BalancerCore& core);
  void on_advanced(const BalancerCore& core, const Picture& picture, MonoTime now);

 private:
  // These are the last values that were logged, so that a repeated plan adds no line.
  size_t queued_ = 0;
  std::string blocked_;
  bool is_repair_stopped_ = false;
  bool is_working_ = false;
};

}  // namespace quokka
