#include "broker/group/topic_znodes.h"

#include <memory>
#include <utility>

#include "coord/session/zookeeper_session.h"
#include "coord/znodes/paths.h"
#include "coord/znodes/topic.h"
#include "protocol/base/loop.h"
#include "protocol/base/topic_name.h"

namespace quokka {
namespace {

struct TopicZnodesRead {
  size_t pending = 0;
  TopicZnodes found;
  Function<void(TopicZnodes)> done;
};

void read_topic_znode(ZookeeperSession& session, const std::string& topic,
                      const std::shared_ptr<TopicZnodesRead>& read) {
  const auto finish = [read] {
    if (--read->pending == 0) read->done(std::move(read->found));
  };
  if (!is_valid_topic_name(topic)) {
    read->found[topic] = {};
    return finish();
  }
  session.get(
      znodes::topic_path(topic), Watch::no,
      [topic, read, finish](ZkOutcome outcome, const ZnodeData& data, const ZnodeStat& stat) {
        if (outcome == ZkOutcome::no_node) read->found[topic] = {};
        if (outcome == ZkOutcome::ok) {
          const Result<znodes::Topic> parsed = znodes::parse_topic(topic, data.value_or(""));
          read->found[topic] = {true, parsed ? parsed->id : TopicId(), stat.ctime_ms};
        }
        finish();
      });
}

}  // namespace

ReadTopicZnodes topic_znode_reader(ZookeeperSession& session, Loop& coordination) {
  return [&session, &coordination](std::set<std::string> topics, Function<void(TopicZnodes)> done) {
    const auto read =
        std::make_shared<TopicZnodesRead>(TopicZnodesRead{topics.size(), {}, std::move(done)});
    coordination.post([&session, names = std::move(topics), read] {
      for (const std::string& topic : names) read_topic_znode(session, topic, read);
    });
  };
}

}  // namespace quokka
