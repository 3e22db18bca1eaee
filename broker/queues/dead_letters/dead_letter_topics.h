// Decides whether share groups may write their dead letters to a topic.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "broker/log/log_config.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/function.h"
#include "protocol/base/loop.h"
#include "protocol/base/result.h"

namespace quokka {

// The broker writes dead letters with its own authority, so these checks are all that keeps a user
// who may configure a group from writing to other topics. A check that cannot be made fails.
// TopicDeadLetterWriter owns it and calls it on its loop, where the callbacks run.
class DeadLetterTopics {
 public:
  struct Settings {
    std::string name_prefix = "dlq.";
    bool creates_topics = false;
  };
  // Any thread may call these, and their callbacks may run on any thread.
  struct Zookeeper {
    // A broker is not notified of the configs that a topic is created with, so they must be read.
    std::function<void(const std::string& topic, Function<void(Result<LogConfig>)>)> read_config;
    std::function<void(const std::string& topic, Function<void(Status)>)> create_topic;
  };
  struct Permit {
    TopicId topic_id;
    size_t batch_bytes_max = 0;
  };

  // The loop and the view must outlive this object.
  DeadLetterTopics(Settings settings, Zookeeper zookeeper, Loop& loop, const ViewHolder& view)
      : settings_(std::move(settings)),
        zookeeper_(std::move(zookeeper)),
        loop_(loop),
        view_(view) {}

  // If it creates the topic, it fails with LEADER_NOT_AVAILABLE. `done` may be called before this
  // returns, and is delayed while ZooKeeper is unreachable.
  void check(const std::string& topic, Function<void(Result<Permit>)> done);

 private:
  Status check_name(const std::string& topic) const;
  void create(const std::string& topic, Function<void(Result<Permit>)> done);
  void read_config(const std::string& topic, TopicId id, Function<void(Result<Permit>)> done);

  const Settings settings_;
  const Zookeeper zookeeper_;
  Loop& loop_;
  const ViewHolder& view_;
  // The permits of the last second spare ZooKeeper a read for each rejected record.
  std::map<std::string, Permit> permits_;
  MonoTime permits_expire_;
  size_t requests_pending_ = 0;  // to ZooKeeper
};

}  // namespace quokka
