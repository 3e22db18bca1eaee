// Opens the TLS and SASL connections from a real broker to the source clusters of its links.
#pragma once

#include <memory>

#include "broker/net/event_loop.h"
#include "protocol/base/mutex.h"
#include "protocol/base/properties.h"
#include "protocol/client/stream.h"

namespace quokka {

// Implements NodePorts::open_source_streams. Broker owns it, and any thread may call it. It must
// outlive the streams, and be destroyed before their loops.
class SourceStreamOpener {
 public:
  Result<std::unique_ptr<Streams>> open(EventLoop& loop, const Properties& security);

 private:
  // These threads wait for the source's KDC or identity provider, so that no other work does. They
  // start with the first link that needs them.
  Pool& login_threads() EXCLUDES(mutex_);

  Mutex mutex_;
  std::unique_ptr<ThreadPool> login_threads_ GUARDED_BY(mutex_);
};

}  // namespace quokka
