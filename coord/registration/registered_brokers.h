// Whether every broker that is registered below /brokers/ids has the consumer protocol of KIP-848. A broker says so in its registration by a key that
// Kafka's brokers pass over; those of Kafka 3.9 in ZooKeeper mode do not have it.
#pragma once

#include <atomic>
#include <string>

#include "coord/registration/registration_watch.h"

namespace quokka {

// On the session's loop.
class RegisteredBrokers {
 public:
  // `all_have_it` is false until all was read, and stays as it was while something cannot be read.
  explicit RegisteredBrokers(std::atomic<bool>& all_have_it) : all_have_it_(all_have_it) {}

  void on_registrations(const Registrations& registrations);

 private:
  void conclude(bool all_have_it, const std::string& who_lacks_it);

  std::atomic<bool>& all_have_it_;
  bool told_ = false;
};

}  // namespace quokka
