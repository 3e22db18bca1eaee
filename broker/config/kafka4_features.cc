#include "broker/config/kafka4_features.h"

#include <cctype>
#include <utility>

namespace quokka {

std::string Kafka4Gate::obstacle() const {
  MutexLock lock(mutex_);
  return obstacle_;
}

void Kafka4Gate::set_obstacle(std::string obstacle) {
  MutexLock lock(mutex_);
  obstacle_ = std::move(obstacle);
  offered_.store(obstacle_.empty());
}

std::string why_not_offered(std::string_view feature, const Kafka4Gate* gate) {
  std::string name(feature);
  if (!name.empty()) name[0] = static_cast<char>(std::tolower(static_cast<unsigned char>(name[0])));
  std::string obstacle = gate != nullptr ? gate->obstacle() : "";
  if (obstacle.empty()) obstacle = "at least one broker, which the broker's log names, lacks them";
  return "This cluster does not offer " + name + " yet: " + obstacle +
         ". Every broker must run a Quokka release that has the features of Kafka 4, with "
         "inter.broker.protocol.version=3.9.";
}

}  // namespace quokka
