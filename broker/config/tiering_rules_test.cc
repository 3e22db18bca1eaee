#include "broker/config/tiering_rules.h"

#include <gmock/gmock.h>

#include "broker/config/config_entries.h"
#include "broker/config/topic_settings.h"

namespace quokka::tiering_rules_test {
namespace {

using testing::HasSubstr;

Properties tiered(Properties more = {}) {
  more["remote.storage.enable"] = " TRUE";
  return more;
}

class TieringRulesTest : public testing::Test {
 protected:
  TieringRulesTest() { broker_.fixed["remote.log.storage.system.enable"] = "True "; }

  std::string check(const Properties& overrides, const Properties& before = {},
                    std::string_view topic = "t") const {
    Status status = check_topic_overrides(overrides, broker_);
    if (status) status = check_new_topic_keys(overrides, before, broker_);
    if (status) status = check_tiering_change(topic, overrides, before, broker_);
    return status ? "" : status.error().message;
  }

  ConfigSources broker_;
};

TEST_F(TieringRulesTest, LocalRetentionMustNotExceedRetention) {
  EXPECT_EQ(check(tiered({{"retention.ms", "5"}, {"local.retention.ms", "5"}})), "");
  EXPECT_EQ(check(tiered({{"retention.ms", "-1"}, {"local.retention.ms", "-1"}})), "");
  EXPECT_EQ(check({{"retention.ms", "5"}, {"local.retention.ms", "6"}}), "");
  EXPECT_EQ(check(tiered({{"retention.ms", "5"}, {"local.retention.ms", "6"}})),
            "Invalid value 6 for configuration local.retention.ms: Value must not be more than "
            "retention.ms property value: 5");
  EXPECT_THAT(check(tiered({{"retention.bytes", "0"}, {"local.retention.bytes", "-1"}})),
              HasSubstr("must not be -1 as retention.bytes value is set as 0."));
}

TEST_F(TieringRulesTest, CompactedAndInternalTopicsAreRejected) {
  EXPECT_THAT(check(tiered(), {}, "__share_group_state"), HasSubstr("internal topic"));
  EXPECT_THAT(check(tiered({{"cleanup.policy", "delete,compact"}})), HasSubstr("compacted"));
  broker_.cluster_default["log.cleanup.policy"] = "compact";
  EXPECT_THAT(check(tiered()), HasSubstr("compacted"));
  EXPECT_EQ(check(tiered({{"cleanup.policy", "delete"}})), "");
  EXPECT_TRUE(topic_log_config(tiered(), broker_).remote_storage_enable);
  EXPECT_FALSE(topic_log_config(tiered(), broker_).cleanup_compact);
}

TEST_F(TieringRulesTest, EveryVersionWithTopicIdsCanEnablePauseAndDisable) {
  broker_.fixed["inter.broker.protocol.version"] = "2.7";
  EXPECT_THAT(check(tiered()), HasSubstr("topic ids"));
  broker_.fixed["inter.broker.protocol.version"] = "2.8";
  EXPECT_EQ(check(tiered()), "");
  EXPECT_EQ(check(tiered({{"remote.log.copy.disable", "true"}, {"local.retention.ms", "1"}})), "");
  EXPECT_EQ(check({{"remote.log.delete.on.disable", "true"}}, tiered()), "");
}

TEST_F(TieringRulesTest, TheRecallKeyExistsOnlyForTieredTopics) {
  const Properties recall{{kRecallKey, "true"}};
  EXPECT_EQ(check(tiered(recall)), "");
  EXPECT_THAT(check(recall), HasSubstr("needs remote.storage.enable"));
  EXPECT_EQ(describe_topic(tiered(recall), broker_).size(),
            describe_topic(tiered(), broker_).size() + 1);
  broker_.fixed.clear();
  EXPECT_EQ(check(recall), "Unknown topic config name: quokka.remote.recall");
}

}  // namespace
}  // namespace quokka::tiering_rules_test
