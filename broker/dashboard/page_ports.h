// The parts of a broker that the dashboard's detail pages use.
#pragma once

#include "broker/config/configuration.h"
#include "broker/config/topic_configs.h"
#include "broker/security/authorizer.h"
#include "coord/session/zookeeper_session.h"
#include "coord/view/cluster_view.h"
#include "protocol/base/loop.h"
#include "protocol/client/stream.h"

namespace quokka {

struct PagePorts {
  Loop& loop;        // the loop of the ZooKeeper session
  Pool& pool;        // for work that would delay the loop: decompression and formatting
  Streams& streams;  // to other brokers, on `loop`
  const ViewHolder& view;
  ZookeeperSession& session;
  const Authorizer& authorizer;
  const Configuration& configuration;
  const TopicConfigs& topic_configs;
};

}  // namespace quokka
