#include "broker/admin/records_gate.h"

#include "protocol/base/bytes.h"
#include "protocol/base/log.h"
#include "protocol/security/crypto.h"

namespace quokka {

RecordsGate::RecordsGate(const RecordViewerConfig& config)
    : password_digest_(digest_of(Digest::sha256, bytes_of(config.records_password))) {
  if (config.shows_records)
    access_ = config.records_password.empty() ? Access::open : Access::password;
}

RecordsGate::Verdict RecordsGate::check(const std::string& address,
                                        const std::optional<std::string>& password, MonoTime now) {
  if (access_ == Access::off) return Verdict::off;
  if (access_ == Access::open) return Verdict::allowed;
  // A request without a password does not count as a wrong one. Any web site can make a browser
  // send such requests, which would lock its user out.
  if (!password || password->empty()) return Verdict::no_password;

  std::erase_if(forgiven_at_, [now](const auto& each) { return each.second <= now; });
  const bool is_tracked = forgiven_at_.size() < kAddressesMax || forgiven_at_.contains(address);
  MonoTime& forgiven_at = forgiven_at_.try_emplace(is_tracked ? address : "", now).first->second;
  if ((forgiven_at - now).us > (kGuessesMax - 1) * kGuessInterval.us)
    return Verdict::too_many_guesses;
  // Digests have one length, so the time of the comparison reveals nothing about the password.
  if (are_equal_secrets(digest_of(Digest::sha256, bytes_of(*password)), password_digest_))
    return Verdict::allowed;
  forgiven_at = forgiven_at + kGuessInterval;
  log_warn_every_for(address, kLogInterval,
                     "Rejected a request for records from {}: the records password is wrong",
                     address);
  return Verdict::wrong_password;
}

void RecordsGate::log_read(const std::string& address, const TopicPartition& partition,
                           MonoTime now) {
  if (now >= logged_until_) {
    logged_.clear();
    logged_until_ = now + kLogInterval;
  }
  if (logged_.size() >= kLoggedReadsMax)
    return log_warn_every(kLogInterval,
                          "Not logging further reads of records for up to a minute: there were "
                          "more than {}, the latest by {}",
                          kLoggedReadsMax, address);
  if (logged_.emplace(address, partition).second)
    log_info("Client {} reads records of {} through the HTTP port", address, partition.str());
}

}  // namespace quokka
