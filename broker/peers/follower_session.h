// The follower's side of an incremental fetch session (KIP-227).
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/messages/fetch.h"

namespace quokka {

// Keeps the session's id and epoch, and builds the topics of each request. It does not know which
// partitions the session has. A replica fetcher owns it and calls it on its loop.
class FollowerSession {
 public:
  using Entry = FetchRequest::FetchTopic::FetchPartition;

  int32_t id() const { return id_; }
  // The next request is a full fetch, which makes the leader close the session `to_close`.
  void end(int32_t to_close);
  // Returns false if the leader has not created a session.
  bool on_response(int32_t session_id);
  // Returns nullptr if the session has no topic with this id.
  const std::string* topic_name(const TopicId& id) const;

  // The next request removes the partition from the session, unless keep() follows.
  void forget(const TopicPartition& name, const TopicId& id) { forgotten_.emplace(name, id); }
  void keep(const TopicPartition& name, const TopicId& id);

  // These build a request, in this order. The partitions of a topic must be added one after
  // another, and their names must live until the request is encoded.
  void begin_request();
  void add(const TopicPartition& name, const TopicId& id, const Entry& entry);
  // The request borrows from this object until on_sent().
  void fill(FetchRequest& request, const std::function<bool(const std::string&)>& has_topic);
  // A request that fails ends the session, so the forgotten partitions need not be kept for it.
  void on_sent() { forgotten_.clear(); }

 private:
  int32_t id_ = 0;
  int32_t epoch_ = 0;
  // A partition is here twice if its topic was deleted and created again.
  std::set<std::pair<TopicPartition, TopicId>> forgotten_;
  std::unordered_map<TopicId, std::string> topic_names_;

  std::vector<FetchRequest::FetchTopic> topics_;
  std::vector<std::vector<Entry>> entries_;  // in the order of topics_
  std::vector<FetchRequest::ForgottenTopic> forgotten_topics_;
  std::vector<PartitionIndex> forgotten_indexes_;
};

}  // namespace quokka
