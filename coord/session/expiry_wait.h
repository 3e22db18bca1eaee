// Decides how long to wait for the ZooKeeper session of a dead process to expire.
#pragma once

#include <cstdint>

#include "coord/session/async_session.h"
#include "protocol/base/log.h"

namespace quokka {

// After a restart or an election, ZooKeeper grants every session its whole timeout again. Our own
// session reconnects then, so the wait begins again with each reconnect. A coroutine on the
// session's loop owns this object.
class ExpiryWait {
 public:
  ExpiryWait(AsyncSession zk, Duration length) : zk_(zk), length_(length) { begin(); }

  // The caller asks after each read that shows that the other session still exists.
  bool is_over() {
    if (zk_.session.connects() != connects_) {
      log_info("Reconnected to ZooKeeper. Waiting up to {} ms more for the other session to expire",
               length_.to_millis());
      begin();
    }
    return zk_.loop.now() >= ends_at_;
  }

 private:
  void begin() {
    connects_ = zk_.session.connects();
    ends_at_ = zk_.loop.now() + length_;
  }

  AsyncSession zk_;
  Duration length_;
  uint64_t connects_ = 0;
  MonoTime ends_at_;
};

}  // namespace quokka
