#include "coord/registration/cluster_admission.h"

#include <fmt/format.h>

#include "coord/znodes/controller.h"
#include "coord/znodes/paths.h"

namespace quokka {

Async<Status> ask_admission(AsyncSession zk) {
  Result<ZnodeData> text = co_await zk.read(std::string(znodes::kMigration));
  if (!text) co_return text.error();
  if (*text && znodes::is_migrating(**text)) {
    const Result<znodes::Migration> migration = znodes::parse_migration(**text);
    if (!migration) co_return migration.error();
    co_return invalid_config(fmt::format(
        "znode {} says that this cluster is being migrated to KRaft (controller {}): a broker that stays with ZooKeeper cannot join it",
        znodes::kMigration, migration->kraft_controller_id));
  }
  text = co_await zk.read(std::string(znodes::kController));
  if (!text) co_return text.error();
  // The election reports a znode that cannot be parsed.
  const Result<znodes::Controller> controller = znodes::parse_controller(text->value_or(""));
  if (!controller || controller->kraft_epoch < 0) co_return Status();
  co_return invalid_config(fmt::format("znode {} is held by the KRaft controller {}: a broker that stays with ZooKeeper cannot join this cluster",
                                       znodes::kController, controller->broker.value));
}

}  // namespace quokka
