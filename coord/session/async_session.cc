#include "coord/session/async_session.h"

#include <tuple>

namespace quokka {

Async<AsyncSession::Znode> AsyncSession::get(std::string path) const {
  Awaited<std::tuple<ZkOutcome, ZnodeData, ZnodeStat>> response(loop);
  session.get(std::move(path), Watch::no, response.callback());
  Znode znode{};
  auto fields = co_await response;
  std::tie(znode.outcome, znode.data, znode.stat) = std::move(fields);
  co_return znode;
}

Async<Result<ZnodeData>> AsyncSession::read(std::string path) const {
  const Znode znode = co_await get(path);
  if (znode.outcome == ZkOutcome::no_node) co_return ZnodeData();
  if (znode.outcome != ZkOutcome::ok) co_return zookeeper_error("read", path, znode.outcome);
  co_return ZnodeData(znode.data.value_or(""));
}

Async<Result<std::vector<std::string>>> AsyncSession::list(std::string path) const {
  Awaited<std::tuple<ZkOutcome, std::vector<std::string>, ZnodeStat>> response(loop);
  session.get_children(path, Watch::no, response.callback());
  auto fields = co_await response;
  auto& [outcome, names, stat] = fields;
  if (outcome == ZkOutcome::ok || outcome == ZkOutcome::no_node) co_return std::move(names);
  co_return zookeeper_error("list", path, outcome);
}

Async<ZkOutcome> AsyncSession::create(std::string path, std::string data) const {
  Awaited<std::pair<ZkOutcome, std::string>> response(loop);
  session.create(std::move(path), std::move(data), CreateMode::persistent, response.callback());
  const auto created = co_await response;
  co_return created.first;
}

Async<std::pair<ZkOutcome, ZnodeStat>> AsyncSession::set(std::string path, std::string data) const {
  return async_call<std::pair<ZkOutcome, ZnodeStat>>(loop, &ZookeeperSession::set, session,
                                                     std::move(path), std::move(data), kAnyVersion);
}

}  // namespace quokka
