// Tests that data stored by an earlier release loads completely: clients read the same records from
// the current servers, and can continue to write.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "integration-tests/clients/group_member.h"
#include "integration-tests/clients/kafka_client.h"
#include "integration-tests/clients/transactional_client.h"
#include "integration-tests/promises/stored_cluster.h"
#include "integration-tests/promises/stored_state.h"
#include "protocol/base/text_parts.h"

namespace quokka {
namespace {

using testing::ElementsAreArray;

// A line of records.tsv: topic, partition, offset, timestamp, key, value, headers.
struct Row {
  std::string topic;
  int32_t partition = 0;
  int64_t offset = 0;
  std::string timestamp_ms, key, value, headers;

  auto order() const { return std::tie(topic, partition, offset); }
  bool operator==(const Row&) const = default;
};

void PrintTo(const Row& row, std::ostream* out) {
  *out << row.topic << '-' << row.partition << " offset " << row.offset << ": " << row.key << " = "
       << row.value << " (" << row.timestamp_ms << ", " << row.headers << ")";
}

std::vector<std::string> columns_of(std::string_view line) {
  std::vector<std::string> columns;
  for (size_t begin = 0; begin <= line.size();) {
    const size_t end = std::min(line.find('\t', begin), line.size());
    columns.emplace_back(line.substr(begin, end - begin));
    begin = end + 1;
  }
  return columns;
}

Row row_of(const std::string& topic, const KafkaRecord& record) {
  std::string headers;
  for (const auto& [name, value] : record.headers)
    headers += (headers.empty() ? "" : ",") + name + "=" + value.value_or("null");
  return {topic,
          record.partition,
          record.offset,
          std::to_string(record.timestamp_ms),
          record.key.value_or("null"),
          record.value.value_or("null"),
          headers};
}

class StoredClusterTest : public testing::TestWithParam<std::string> {
 protected:
  std::vector<std::vector<std::string>> stored(const std::string& file) const {
    std::vector<std::vector<std::string>> rows;
    const std::string text = text_of_file(GetParam() + "/" + file);
    std::string_view rest = text;
    while (const auto line = next_line(rest)) rows.push_back(columns_of(*line));
    return rows;
  }
  std::map<std::string, std::vector<Row>> stored_records() const {
    std::map<std::string, std::vector<Row>> topics;
    for (const auto& c : stored("records.tsv"))
      topics[c.at(0)].push_back(
          {c.at(0), std::stoi(c.at(1)), std::stoll(c.at(2)), c.at(3), c.at(4), c.at(5), c.at(6)});
    return topics;
  }
  std::vector<Row> read(const std::string& topic, int32_t partitions,
                        const std::string& isolation) {
    std::vector<Row> rows;
    for (const KafkaRecord& each :
         records_of(bootstrap(), topic, partitions, RdKafka::Topic::OFFSET_BEGINNING,
                    {{"isolation.level", isolation}}))
      rows.push_back(row_of(topic, each));
    std::ranges::sort(rows, {}, &Row::order);
    return rows;
  }

  void expect_records();
  void expect_offsets();
  void expect_clients_go_on();
  void expect_stored_state() const {
    expect_stored_state_in_force(GetParam(), *cluster_, sasl_port_);
  }
  std::string bootstrap() const { return cluster_->bootstrap(); }

 private:
  const int sasl_port_ = free_port();
  const std::unique_ptr<LocalCluster> cluster_ = start_stored_cluster(GetParam(), sasl_port_);
};

bool is_committed(const Row& row) {
  return row.topic != "transactions" || row.value.starts_with("committed");
}

// Returns the last record of each key, unless it is a tombstone. Compaction must keep these.
std::map<std::string, Row> last_of_each_key(const std::vector<Row>& rows) {
  std::map<std::string, Row> last;
  for (const Row& row : rows) last[row.key] = row;
  std::erase_if(last, [](const auto& each) { return each.second.value == "null"; });
  return last;
}

void StoredClusterTest::expect_records() {
  // Initializing the producers again aborts their open transactions, which would otherwise hide
  // later committed records.
  for (const std::string id : {"open first", "open second"}) TransactionalClient(bootstrap(), id);
  for (auto& [topic, rows] : stored_records()) {
    const int32_t partitions = rows.back().partition + 1;
    if (topic == "compacted") {
      EXPECT_EQ(last_of_each_key(read(topic, partitions, "read_uncommitted")),
                last_of_each_key(rows));
      continue;
    }
    EXPECT_THAT(read(topic, partitions, "read_uncommitted"), ElementsAreArray(rows));
    std::erase_if(rows, [](const Row& row) { return !is_committed(row); });
    EXPECT_THAT(read(topic, partitions, "read_committed"), ElementsAreArray(rows));
  }
}

void StoredClusterTest::expect_offsets() {
  for (const auto& columns : stored("offsets.tsv")) {
    const std::string &group = columns.at(0), &topic = columns.at(1);
    const int32_t partition = std::stoi(columns.at(2));
    EXPECT_EQ(committed_offsets(bootstrap(), group, topic, partition + 1)[partition],
              std::stoll(columns.at(3)))
        << "group " << group;
  }
}

void StoredClusterTest::expect_clients_go_on() {
  const size_t committed = committed_values(bootstrap(), "transactions", 2).size();
  const std::vector<std::string> ids = {"committed first", "aborted first", "open first"};
  for (const std::string& id : ids) {
    TransactionalClient client(bootstrap(), id);
    client.begin();
    client.send("transactions", 0, "committed again");
    client.commit();
  }
  const size_t all = committed + ids.size();
  EXPECT_EQ(await_committed_values(bootstrap(), "transactions", 2, all).size(), all);

  KafkaProducer producer(bootstrap());
  producer.send("codecs", 0, "another");
  producer.flush_all_delivered();
  size_t unread = stored_records()["codecs"].size() + 1;
  for (const auto& [partition, offset] : committed_offsets(bootstrap(), "classic", "codecs", 5))
    unread -= static_cast<size_t>(offset);
  const GroupMember member(bootstrap(), "classic", "codecs");
  EXPECT_TRUE(eventually(client_timeout_ms, [&] {
    size_t count = 0;
    for (const auto& [partition, values] : member.values()) count += values.size();
    return count == unread;
  }));
}

TEST_P(StoredClusterTest, OpensWhole) {
  const std::string stored_topics = text_of_file(GetParam() + "/topics.txt");
  std::string topics;
  eventually(client_timeout_ms, [&] {  // wait until the partitions have leaders again
    topics =
        output_of({"scripts/kafka-topics.sh", "--bootstrap-server", bootstrap(), "--describe"});
    return topics == stored_topics;
  });
  EXPECT_EQ(topics, stored_topics);
  expect_records();
  expect_offsets();
  expect_clients_go_on();
  if (fixture_format(GetParam()) >= 2) expect_stored_state();
}

std::string name_of(const testing::TestParamInfo<std::string>& info) {
  std::string name = info.param.substr(info.param.find("testdata/") + 9);
  std::ranges::replace(name, '/', '_');
  return name;
}

INSTANTIATE_TEST_SUITE_P(Releases, StoredClusterTest, testing::ValuesIn(stored_clusters()),
                         name_of);

}  // namespace
}  // namespace quokka
