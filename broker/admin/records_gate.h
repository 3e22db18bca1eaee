// Decides who may read records through the HTTP port, and logs who did.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/record_viewer_config.h"
#include "protocol/base/ids.h"
#include "protocol/base/time.h"

namespace quokka {

// Checks the records password and limits the rate of wrong passwords. If access() is `open`, the
// caller must also check that the cluster has no TLS, SASL or ACLs. This class is not thread-safe.
class RecordsGate {
 public:
  // An address may send this many wrong passwords at once, and then one per interval.
  static constexpr int64_t kGuessesMax = 5;
  static constexpr Duration kGuessInterval = Duration::seconds(5);
  // Wrong passwords are counted separately for this many client addresses. All other addresses
  // share one limit, so a client gains few guesses by changing its address.
  static constexpr size_t kAddressesMax = 64;
  // The log has one line per address and partition in each interval, up to this many.
  static constexpr size_t kLoggedReadsMax = 1000;
  static constexpr Duration kLogInterval = Duration::seconds(60);

  enum class Access : uint8_t { off, open, password };
  enum class Verdict : uint8_t { allowed, off, no_password, wrong_password, too_many_guesses };

  explicit RecordsGate(const RecordViewerConfig& config);

  Access access() const { return access_; }
  // While an address has no guesses left, its passwords are not even compared.
  Verdict check(const std::string& address, const std::optional<std::string>& password,
                MonoTime now);
  void log_read(const std::string& address, const TopicPartition& partition, MonoTime now);

 private:
  Access access_ = Access::off;
  std::vector<uint8_t> password_digest_;
  // For each client address, the time at which its wrong passwords no longer count. The key "" is
  // shared by the addresses beyond kAddressesMax.
  std::map<std::string, MonoTime> forgiven_at_;
  std::set<std::pair<std::string, TopicPartition>> logged_;
  MonoTime logged_until_;
};

}  // namespace quokka
