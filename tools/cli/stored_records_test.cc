#include "tools/cli/stored_records.h"

#include <gtest/gtest.h>

#include "protocol/records/stored/consumer_protocol.h"
#include "protocol/records/stored/group_metadata.h"
#include "protocol/records/stored/offset_commit.h"
#include "protocol/records/stored/transaction_log.h"
#include "protocol/records/stored/versioned.h"
#include "tools/cli/record_formatter.h"

namespace quokka {
namespace {

std::string shown_by(const std::string& formatter, Bytes key, const std::optional<Bytes>& value) {
  const Result<RecordFormatter> made = RecordFormatter::configured(formatter, {});
  EXPECT_TRUE(made) << made.error().message;
  ConsumedRecord record{"internal", PartitionIndex(0), TimestampType::CREATE_TIME, {}};
  record.record.key = key;
  record.record.value = value;
  std::string out;
  const Status status = made->format(record, out);
  return status ? out : "error: " + status.error().message;
}

const std::vector<uint8_t> kOffsetKey = versioned(OffsetCommitKey{"billing", "orders", 3}, 1);
const std::vector<uint8_t> kOffsetValue =
    versioned(OffsetCommitValue{12, 5, "note", 1700000000000, -1}, 3);

TEST(StoredRecords, CommittedOffsetsAreShownInTheNewAndInTheOldForm) {
  constexpr const char* kNew = "org.apache.kafka.tools.consumer.OffsetsMessageFormatter";
  EXPECT_EQ(shown_by(kNew, kOffsetKey, kOffsetValue),
            R"({"key":{"version":1,"data":{"group":"billing","topic":"orders","partition":3}},)"
            R"("value":{"version":3,"data":{"offset":12,"leaderEpoch":5,)"
            R"("metadata":"note","commitTimestamp":1700000000000}}})"
            "\n");
  EXPECT_TRUE(shown_by(kNew, kOffsetKey, std::nullopt).ends_with("\"value\":null}\n"));
  EXPECT_EQ(shown_by(kNew, versioned(GroupMetadataKey{"billing"}, 2), std::nullopt), "")
      << "a group is no offset";

  constexpr const char* kOld =
      "kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter";
  EXPECT_EQ(shown_by(kOld, kOffsetKey, kOffsetValue),
            "[billing,orders,3]::OffsetAndMetadata(offset=12, leaderEpoch=Optional[5], "
            "metadata=note, commitTimestamp=1700000000000, "
            "expireTimestamp=None)\n");
  EXPECT_EQ(shown_by(kOld, kOffsetKey, std::nullopt), "[billing,orders,3]::NULL\n");
}

TEST(StoredRecords, SubscriptionsOfConsumersAreDecoded) {
  std::vector<std::string_view> topics{"orders"};
  ConsumerProtocolSubscription subscription;
  subscription.topics = topics;
  const std::vector<uint8_t> subscribed = versioned(subscription, 0), nonsense{0xff};
  std::vector<GroupMetadataValue::MemberMetadata> members(1);
  members[0].member_id = "m-1";
  members[0].subscription = subscribed;
  members[0].assignment = nonsense;
  GroupMetadataValue group;
  group.protocol_type = "consumer";
  group.members = members;
  const Result<StoredPart> shown =
      decoded_offsets_value(kGroupKeyVersion, versioned(group, 3), true);
  ASSERT_TRUE(shown) << shown.error().message;
  const std::string& text = shown->json;
  EXPECT_NE(
      text.find(R"("subscription":{"topics":["orders"],"userData":null},"assignment":"/w==")"),
      std::string::npos)
      << text;
}

TEST(StoredRecords, TransactionsAreShownWithTheirPartitions) {
  std::vector<PartitionIndex> numbers{PartitionIndex(0), PartitionIndex(2)};
  std::vector<TransactionLogValue::PartitionsSchema> partitions{{"orders", numbers}};
  TransactionLogValue value{ProducerId(7),     ProducerEpoch(1), 60000,        1,
                            Array(partitions), 1700000000000,    1700000000000};
  const std::vector<uint8_t> key = versioned(TransactionLogKey{"payments"}, 0);
  const Result<TransactionText> text = transaction_text(key, versioned(value, 0));
  ASSERT_TRUE(text) << text.error().message;
  EXPECT_EQ(text->key, "transaction_metadata::transactionalId=payments");
  EXPECT_EQ(text->value,
            "producerId:7,producerEpoch:1,state=Ongoing,partitions=[orders-0,orders-2],"
            "txnLastUpdateTimestamp=1700000000000,txnTimeoutMs=60000");
  EXPECT_EQ(transaction_text(key, std::nullopt)->value, "<DELETE>");
}

TEST(StoredRecords, WhatCannotBeReadIsSaid) {
  const std::vector<uint8_t> short_key{0}, cut(kOffsetKey.begin(), kOffsetKey.end() - 2),
      unknown{0, 99, 1, 2};
  EXPECT_EQ(offsets_key(short_key).code(), ErrorCode::INVALID_RECORD);
  EXPECT_FALSE(offsets_key(cut));
  EXPECT_TRUE(offsets_key(unknown)->json.empty());
}

}  // namespace
}  // namespace quokka
