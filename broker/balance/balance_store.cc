#include "broker/balance/balance_store.h"

#include <string>
#include <utility>
#include <vector>

#include "coord/balance/balance_json.h"
#include "coord/session/ensure_path.h"
#include "coord/znodes/paths.h"

namespace quokka {

template <class State>
void BalanceStore::read(std::string_view path, Result<State> (*parse)(std::string_view),
                        State& state, Version& version, Function<void(Status)> done) {
  session_.get(
      std::string(path), Watch::no,
      [path, parse, &state, &version, done = std::move(done)](
          ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) mutable {
        if (outcome != ZkOutcome::ok && outcome != ZkOutcome::no_node)
          return done(zookeeper_error("read", path, outcome));
        Result<State> parsed = parse(data.value_or(""));
        if (!parsed)
          return done(invalid_config(parsed.error().message + " Correct or delete the znode."));
        state = *std::move(parsed);
        version = outcome == ZkOutcome::ok ? Version(stat.version) : std::nullopt;
        done({});
      });
}

void BalanceStore::load(Function<void(Status)> done) {
  read(kBalanceIntentionsPath, &parse_balance_intentions, intentions_, intentions_version_,
       [this, done = std::move(done)](Status status) mutable {
         if (!status) return done(std::move(status));
         read(kBalanceMovesPath, &parse_stored_moves, moves_, moves_version_, std::move(done));
       });
}

void BalanceStore::write(BalanceIntentions intentions, StoredMoves moves,
                         int32_t controller_epoch_version, Function<void(Status)> done) {
  if (intentions == intentions_ && moves == moves_) return done({});
  std::vector<ZkOp> ops{
      ZkOp::check(std::string(znodes::kControllerEpoch), controller_epoch_version)};
  const auto put = [&](std::string_view path, std::string json, Version& version) {
    ops.push_back(version ? ZkOp::set(std::string(path), std::move(json), *version)
                          : ZkOp::create(std::string(path), std::move(json)));
    version = version.value_or(-1) + 1;
  };
  if (intentions != intentions_)
    put(kBalanceIntentionsPath, json_of(intentions), intentions_version_);
  if (moves != moves_) put(kBalanceMovesPath, json_of(moves), moves_version_);
  intentions_ = std::move(intentions);
  moves_ = std::move(moves);
  session_.multi(std::move(ops), [done = std::move(done)](const MultiResult& result) mutable {
    if (result.outcome == ZkOutcome::ok) return done({});
    done(zookeeper_error("write", kBalanceIntentionsPath, result.outcome));
  });
}

}  // namespace quokka
