#include "broker/group/zookeeper_offsets.h"

#include <utility>

#include "coord/session/ensure_path.h"
#include "protocol/base/text_parts.h"

namespace quokka {

namespace {

std::string offset_path(const std::string& group, const TopicPartition& partition) {
  return "/consumers/" + group + "/offsets/" + partition.topic + "/" + std::to_string(partition.partition.value);
}

bool names_one_znode(const std::string& group, const std::string& path) {
  return !group.empty() && group.find('/') == std::string::npos && is_valid_znode_path(path);
}

void write_offset(ZookeeperSession& session, const std::string& path, int64_t offset, Function<void(ErrorCode)> done) {
  session.set(path, std::to_string(offset), kAnyVersion, [&session, path, offset, d = std::move(done)](ZkOutcome outcome, const ZnodeStat&) mutable {
    if (outcome == ZkOutcome::connection_loss) return write_offset(session, path, offset, std::move(d));  // the same once more does no harm
    d(outcome == ZkOutcome::ok ? ErrorCode::NONE : ErrorCode::UNKNOWN_SERVER_ERROR);
  });
}

}  // namespace

void commit_to_zookeeper(ZookeeperSession& session, const std::string& group, const TopicPartition& partition, int64_t offset,
                         Function<void(ErrorCode)> done) {
  const std::string path = offset_path(group, partition);
  if (!names_one_znode(group, path)) return done(ErrorCode::UNKNOWN_SERVER_ERROR);
  ensure_path(session, path, [&session, path, offset, d = std::move(done)](Status made) mutable {
    if (!made) return d(made.code());
    write_offset(session, path, offset, std::move(d));
  });
}

void fetch_from_zookeeper(ZookeeperSession& session, const std::string& group, const TopicPartition& partition,
                          Function<void(Result<std::optional<int64_t>>)> done) {
  const std::string path = offset_path(group, partition);
  if (!names_one_znode(group, path)) return done(Error{ErrorCode::UNKNOWN_SERVER_ERROR, path});
  session.get(path, Watch::no, [path, d = std::move(done)](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat&) mutable {
    if (outcome == ZkOutcome::no_node) return d(std::optional<int64_t>());
    if (outcome != ZkOutcome::ok) return d(zookeeper_error("read", path, outcome));
    if (!data || data->empty()) return d(std::optional<int64_t>());
    const std::optional<int64_t> offset = number_in(trimmed(*data));
    if (!offset) return d(Error{ErrorCode::UNKNOWN_SERVER_ERROR, path + " holds no offset"});
    d(offset);
  });
}

}  // namespace quokka
