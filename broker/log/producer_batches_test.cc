#include "broker/log/producer_batches.h"

#include <gtest/gtest.h>

#include <string>

#include "protocol/base/crc32c.h"
#include "protocol/records/batch_builder.h"

namespace quokka {
namespace {

TEST(ProducerBatchesTest, TheDigestOfABatchIsTheCrcOfItsRecords) {
  for (size_t size = 0; size < 2'000'000; size = size * 3 + 1) {
    BatchBuilder builder({.producer_id = ProducerId(7),
                          .producer_epoch = ProducerEpoch(0),
                          .base_sequence = 0,
                          .is_transactional = size % 2 == 0});
    builder.add(1000, std::nullopt, bytes_of(std::string(size, 'v')));
    const std::vector<uint8_t> bytes = builder.build();
    const BatchView batch(bytes);
    EXPECT_EQ(digest_of_batch(batch), crc32c(batch.payload())) << size;
  }
}

}  // namespace
}  // namespace quokka
