// A test loop on which disks can be made to block.
#pragma once

#include <utility>
#include <vector>

#include "protocol/base/forwarding_loop.h"

namespace quokka {

// Holds back the disk work for one disk, and forwards everything else. One thread uses it.
class HoldingLoop final : public ForwardingLoop {
 public:
  using ForwardingLoop::ForwardingLoop;

  void block(const void* disk) { blocked_ = disk; }
  void unblock() {
    blocked_ = nullptr;
    for (Task& work : std::exchange(held_, {})) post(std::move(work));
  }
  size_t held() const { return held_.size(); }

  void post(Task task) override { loop_.post(std::move(task)); }
  void run_disk_work(const void* disk, Task work) override {
    if (disk == blocked_) return held_.push_back(std::move(work));
    post(std::move(work));
  }

 private:
  const void* blocked_ = nullptr;
  std::vector<Task> held_;
};

}  // namespace quokka
