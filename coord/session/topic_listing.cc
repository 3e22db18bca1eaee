#include "coord/session/topic_listing.h"

#include <map>
#include <memory>
#include <ranges>
#include <utility>

#include "coord/znodes/paths.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

// The pending ZooKeeper requests own the listing.
class TopicListing : public std::enable_shared_from_this<TopicListing> {
 public:
  using Done = Function<void(std::vector<std::string>)>;
  enum class Kind { topic, partitions, partition, state, foreign };

  TopicListing(ZookeeperSession& session, Done done) : session_(session), done_(std::move(done)) {}

  void add(const std::string& path, Kind kind) {
    ++pending_;
    const auto on_listed = [self = shared_from_this(), path, kind](
                               ZkOutcome outcome, const std::vector<std::string>& names,
                               const ZnodeStat&) {
      if (outcome != ZkOutcome::no_node)
        self->paths_.emplace(std::pair(kind != Kind::foreign, path + "/\xff"), path);
      for (const std::string& name : names)
        self->add(znodes::child_path(path, name), kind_of_child(kind, name));
      if (--self->pending_ == 0)
        self->done_(self->paths_ | std::views::values | std::ranges::to<std::vector>());
    };
    session_.get_children(path, Watch::no, on_listed);
  }

 private:
  static Kind kind_of_child(Kind parent, const std::string& name) {
    if (parent == Kind::topic && name == "partitions") return Kind::partitions;
    if (parent == Kind::partitions && number_in<int32_t>(name)) return Kind::partition;
    return parent == Kind::partition && name == "state" ? Kind::state : Kind::foreign;
  }

  ZookeeperSession& session_;
  Done done_;
  size_t pending_ = 0;
  // The key ends with a byte that no name contains, so each znode sorts after its descendants.
  std::map<std::pair<bool, std::string>, std::string> paths_;
};

}  // namespace

void list_topic_znodes(ZookeeperSession& session, const std::string& topic,
                       Function<void(std::vector<std::string>)> done) {
  std::make_shared<TopicListing>(session, std::move(done))
      ->add(znodes::topic_path(topic), TopicListing::Kind::topic);
}

}  // namespace quokka
