// One of the small clusters of site_world.h, and what it has committed.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>

#include "coord/link/link.h"
#include "integration-tests/simulation/link/link_world.h"
#include "integration-tests/simulation/link/linked_cluster.h"
#include "protocol/records/record_batch.h"

namespace quokka::simulation {

struct SitePorts {
  Agenda& agenda;
  Network& network;
  History& history;
  Tally& tally;
  Trace trace;
};

// The committed records of a partition. Those that compaction has removed may still be listed.
struct SiteLog {
  struct Record {
    int64_t id = 0;  // Each written record has its own timestamp, which serves as its id.
    std::string key;
    MonoTime seen_at;
  };
  // True if compaction may remove a record with this key and offset.
  bool supersedes(const std::string& key, Offset offset) const;

  std::map<Offset, Record> records;
  std::map<Offset, MonoTime> compacted;  // when each record that compaction has removed was seen
  Offset start{0}, end{0}, compacted_end{0};
  MonoTime rewritten_at{};  // when it was first seen, or has last been truncated
  TopicId topic_id;
  int leader = 0;
  LeaderEpoch epoch;
  uint64_t life = 0;  // of the leader
};

struct SiteCommit {
  int64_t offset = -1;
  std::string metadata;  // It is unique, and begins with the name of the application's site.
  bool is_own = false;   // An application has committed it here.
  MonoTime at{}, seen_at{};
};

// What Site::look() has found in the leaders' logs and in ZooKeeper. It does not depend on any
// report of a link.
struct SiteState {
  struct Feed {
    std::string cluster_id, topic;  // of the source
    MonoTime seen_at;
  };
  std::map<TopicPartition, SiteLog> logs;
  std::map<std::pair<std::string, TopicPartition>, SiteCommit> commits;  // by group and partition
  std::map<std::string, links::Link> links;
  std::map<std::string, Feed> feeds;  // of the mirrors whose promotion has not begun
  MonoTime relinked_at{};             // when the feeds or a link's options have last changed
  MonoTime deleted_at{};              // when a topic was last deleted
  // The records that DeleteRecords has removed. A crash can bring them back, because the log start
  // offset is checkpointed only now and then.
  std::set<int64_t> purged;
};

// One or two brokers with their own ZooKeeper. Topics that end in "table" are compacted, and only
// their records have keys. It reports a violation if a link overwrites an application's commit.
class Site {
 public:
  Site(const SitePorts& ports, int index, int brokers);
  ~Site();

  const std::string& name() const { return name_; }
  const std::string& cluster_id() const { return cluster_id_; }
  std::string bootstrap_server() const;
  const ClusterShape& shape() const { return shape_; }
  std::deque<BrokerMachine>& brokers() { return brokers_; }
  std::vector<std::string> topics() const;  // without the internal ones
  const SiteState& state() const { return state_; }

  // Starts the brokers that are down. Returns true if all are up.
  bool start_brokers();
  // Brings state() up to date. Call it often, and before a broker is killed.
  void look();
  // A command may truncate logs from now on, and lower the commits that are beyond their ends.
  void allow_rewinds() { allows_rewinds_ = true; }
  void back_up();
  // Kills the brokers, and puts back the chosen parts of the last backup.
  void restore(bool has_zookeeper, bool has_disks);

 private:
  using Files = std::map<std::string, std::string>;  // contents by path
  struct Backup {
    FakeZookeeper::Backup zookeeper;
    std::vector<Files> disks;
    std::set<Uuid> promoted;
    std::set<int64_t> purged;
  };

  void read_zookeeper();
  void read_feeds();
  void read_log(const BrokerMachine& broker, Partition& replica);
  void read_commit(const RecordView& record);

  const SitePorts& ports_;
  const std::string name_;
  const ClusterShape shape_;
  Machine zookeeper_machine_;
  SimulatedLoop zookeeper_loop_{zookeeper_machine_};
  FakeZookeeper zookeeper_{zookeeper_loop_};
  std::deque<BrokerMachine> brokers_;
  std::string cluster_id_;
  Backup backup_;
  bool allows_rewinds_ = false;
  SiteState state_;
  std::map<std::string, std::string> link_znodes_;
  std::set<Uuid> mirrors_, promoted_;
  // When a command has last allowed a link to replace the group offsets on each topic.
  std::map<std::string, MonoTime> handed_over_at_;
  std::map<std::string, MonoTime> first_committed_at_;  // by metadata
};

}  // namespace quokka::simulation
