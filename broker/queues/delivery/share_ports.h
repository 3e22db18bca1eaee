// The parts of the broker that the delivery to share groups uses.
#pragma once

namespace quokka {

class DeadLetterWriter;
class FetchReader;
class GroupConfigs;
class ReplicaTable;
class ShareStateStore;
class ViewHolder;

// All of them must outlive ShareDelivery.
struct SharePorts {
  ReplicaTable& replicas;
  ViewHolder& view;
  FetchReader& reader;
  const GroupConfigs& configs;
  ShareStateStore& store;
  DeadLetterWriter& dead_letters;
};

}  // namespace quokka
