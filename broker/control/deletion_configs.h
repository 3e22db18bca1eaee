// Checks the stored configs that decide which records are deleted.
#pragma once

#include "coord/configs/config_store.h"

namespace quokka {

// Returns INVALID_CONFIG, with advice, if brokers would ignore such a config of a topic or a
// broker. After a restore of ZooKeeper, it may be the operator's attempt to correct the backup.
// It checks the cached configs, so call ConfigStore::load_all() first.
Status check_deletion_configs(const ConfigStore& store);

}  // namespace quokka
