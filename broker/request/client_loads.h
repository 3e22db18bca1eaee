// Records which clients keep the event loops busy, for `quokka explain`.
#pragma once

#include <array>
#include <map>
#include <string>
#include <vector>

#include "broker/request/work_class.h"
#include "protocol/base/mutex.h"
#include "protocol/base/time.h"

namespace quokka {

// The principal and the client id are empty until a connection has sent its first request after the
// handshake.
struct ClientName {
  std::string address, principal, client_id;

  auto operator<=>(const ClientName&) const = default;
};

struct ClientLoad {
  ClientName client;
  std::array<double, kWorkClasses> loops{};  // by class; 1 is the whole time of one event loop
  std::string_view admin_api{};              // the API of its latest admin request
  int64_t connections = 0;

  double total() const;
  // Returns the class in which the client has used the most time.
  WorkClass main_class() const;
};

// The RequestSubsystem owns it. Any thread may call it.
class ClientLoads {
 public:
  // An operator who asks just after an overload still sees its cause.
  static constexpr Duration kKeptFor = Duration::seconds(30);
  static constexpr size_t kNamedMax = 3;

  // A saturated loop replaces its last report. `loop` only identifies it.
  void report(const void* loop, std::vector<ClientLoad> loads, MonoTime now) EXCLUDES(mutex_);
  // Returns the clients with the highest load, of which brokers' requests are no part. If no single
  // client stands out, it adds up the clients of each address.
  std::vector<ClientLoad> heaviest(MonoTime now) const EXCLUDES(mutex_);

 private:
  struct Report {
    std::vector<ClientLoad> loads;
    MonoTime at;
  };

  mutable Mutex mutex_;
  std::map<const void*, Report> reports_ GUARDED_BY(mutex_);
};

}  // namespace quokka
