#include "broker/config/configuration.h"

#include <utility>

namespace quokka {

void Configuration::set(ConfigSnapshot now) {
  const auto changed = std::make_shared<const ConfigSnapshot>(std::move(now));
  current_.set(changed);
  for (auto& listener : listeners_) listener(changed);
}

}  // namespace quokka
