// Writes and reads the records and group offsets of a site. Each write is one request with one
// batch, so that a test decides where batches end and sees the broker's first response.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "integration-tests/links/site.h"
#include "protocol/client/blocking_client.h"
#include "protocol/records/batch_builder.h"

namespace quokka::link_tests {

using Texts = std::vector<std::string>;
// The log start offset and the high watermark.
using Bounds = std::pair<int64_t, int64_t>;

struct WrittenBatch {
  std::string value = "record";
  std::string key = "key";
  int32_t partition = 0;
  BatchFields fields = {};
  std::optional<int64_t> timestamp_ms = {};  // The default is the current time.
};

// Returns the record's offset or the broker's error. It retries only until it finds the leader.
Result<int64_t> try_write(const Site& site, const std::string& topic, const WrittenBatch& batch);
int64_t write(const Site& site, const std::string& topic, const WrittenBatch& batch = {});
// Writes the values `stem`0, `stem`1 and so on, each in its own batch.
void write_numbered(const Site& site, const std::string& topic, const std::string& stem, int count,
                    int32_t partition = 0);

// Waits until the partition has a leader.
Bounds bounds_of(const Site& site, const std::string& topic, int32_t partition = 0);
testing::AssertionResult reaches(const Site& site, const std::string& topic, Bounds bounds,
                                 int32_t partition = 0);
// Returns what librdkafka reads from the log start offset on, as "offset:value".
Texts consume(const Site& site, const std::string& topic,
              const std::string& isolation = "read_uncommitted");

// The batches in the segments of a directory, with zero in place of their leader epochs.
Texts batches_in(const std::string& directory);
Texts batches_of(Site& site, int broker, const std::string& topic, int32_t partition = 0);
// The batches that a broker has set aside from partition 0.
Texts stray_batches(Site& site, int broker, const std::string& topic);
// Waits until every replica of the mirror has committed exactly the batches of the source's leader.
testing::AssertionResult becomes_identical(Site& source, Site& destination,
                                           const std::string& topic, int32_t partition = 0,
                                           const std::string& prefix = "");

struct GroupOffset {
  int64_t offset = -1;
  std::string metadata = {};
  int32_t leader_epoch = -1;

  bool operator==(const GroupOffset&) const = default;
};

void commit(const Site& site, const std::string& group, const std::string& topic,
            const GroupOffset& offset, int32_t partition = 0);
GroupOffset committed(const Site& site, const std::string& group, const std::string& topic,
                      int32_t partition = 0);
testing::AssertionResult gets_offset(const Site& site, const std::string& group,
                                     const std::string& topic, const GroupOffset& offset,
                                     int32_t partition = 0);

// These are quicker for many groups, because they share one client.
BlockingClient client_of(const Site& site);
void commit(BlockingClient& client, const std::string& group, const std::string& topic,
            const GroupOffset& offset, int32_t partition = 0);
GroupOffset committed(BlockingClient& client, const std::string& group, const std::string& topic,
                      int32_t partition = 0);

}  // namespace quokka::link_tests
