#include "broker/node/deleted_topics.h"

#include <gtest/gtest.h>

#include "coord/session/testing/fake_zookeeper.h"
#include "protocol/base/testing/manual_loop.h"

namespace quokka {
namespace {

ClusterViewPtr view_with_topic(const std::string& name) {
  ViewHolder view;
  ClusterUpdate update;
  update.brokers.emplace_back().id = BrokerId(1);
  update.topics.push_back({name, {}, {PartitionView()}});
  view.apply(update);
  return view.get();
}

TEST(DeletedTopics, TheirMetersAreRemoved) {
  Registry registry;
  Traffic traffic(registry);
  for (const char* topic : {"kept", "deleted"}) traffic.on_produced(topic, 1, 1);
  forget_meters_of_deleted_topics(*view_with_topic("kept"), traffic);
  EXPECT_EQ(traffic.topics(), std::vector<std::string>{"kept"});
  EXPECT_EQ(registry.render().find("topic=\"deleted\""), std::string::npos);
  EXPECT_NE(registry.render().find("topic=\"kept\""), std::string::npos);
}

TEST(DeletedTopics, TheirConfigsAreDroppedWhenTheZnodeIsGone) {
  ManualLoop loop;
  FakeZookeeper server(loop);
  FakeSession session(server, loop);
  ConfigStore configs(session, loop);
  for (const std::string topic : {"new", "deleted"})
    server.put("/config/topics/" + topic, znodes::encode_config({{"retention.ms", "1"}}));
  configs.load(znodes::ConfigType::topics, [](const Result<ConfigStore::Configs>&) {});
  loop.run_ready();
  server.erase("/config/topics/deleted");
  forget_configs_of_deleted_topics(*view_with_topic("other"), {}, configs);
  loop.run_ready();
  EXPECT_TRUE(configs.config("topics/deleted").empty());
  EXPECT_FALSE(configs.config("topics/new").empty()) << "the view does not have it yet";
}

}  // namespace
}  // namespace quokka
