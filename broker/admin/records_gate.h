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

// Checks the records password and limits the rate of guesses. It knows nothing about the cluster:
// if access() is `open`, the caller must also make sure that the cluster has no security. Only one
// thread may use it.
class RecordsGate {
 public:
  // An address may send this many wrong passwords at once, and then one per interval.
  static constexpr int64_t kGuessesMax = 5;
  static constexpr Duration kGuessInterval = Duration::seconds(5);
  // Further addresses share one allowance, so that changing the address gains little.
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
  // The time at which each address has its full allowance again. "" stands for further addresses.
  std::map<std::string, MonoTime> forgiven_at_;
  std::set<std::pair<std::string, TopicPartition>> logged_;
  MonoTime logged_until_;
};

}  // namespace quokka
