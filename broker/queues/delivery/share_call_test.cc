#include "broker/queues/delivery/share_call.h"

#include <gtest/gtest.h>

namespace quokka::share_call {
namespace {

// Returns the acknowledgements as "first-last:type", or the error code.
std::string parse_batches(const std::vector<std::pair<int64_t, int64_t>>& ranges,
                          const std::vector<int8_t>& types, bool may_renew = false) {
  ShareRequest::Named named;
  for (const auto& [first, last] : ranges)
    add_batch(Offset(first), Offset(last), types, may_renew, named);
  std::string text(named.validity ? "" : name(named.validity.code()));
  for (const Acknowledgement& each : named.acknowledgements) {
    text += std::to_string(each.first.value) + "-" + std::to_string(each.last.value) + ":" +
            std::to_string(static_cast<int>(each.type)) + " ";
  }
  return text;
}

TEST(ShareAcknowledgements, NeighborsOfOneTypeBecomeOneRange) {
  EXPECT_EQ(parse_batches({{0, 4}, {5, 9}, {11, 11}}, {1}), "0-9:1 11-11:1 ");
  EXPECT_EQ(parse_batches({{5, 8}}, {1, 1, 0, 4}, true), "5-6:1 7-7:0 8-8:4 ");
}

TEST(ShareAcknowledgements, OneMalformedBatchInvalidatesItsPartition) {
  const std::string invalid = "INVALID_REQUEST";
  EXPECT_EQ(parse_batches({{0, 4}, {9, 5}}, {1}), invalid);
  EXPECT_EQ(parse_batches({{5, 9}, {0, 4}}, {1}), invalid);
  EXPECT_EQ(parse_batches({{-1, 4}}, {1}), invalid);
  EXPECT_EQ(parse_batches({{0, INT64_MAX}}, {1}), invalid);
  EXPECT_EQ(parse_batches({{0, 4}}, {}), invalid);
  EXPECT_EQ(parse_batches({{0, 4}}, {1, 1}), invalid);
  EXPECT_EQ(parse_batches({{0, 4}}, {5}, true), invalid);
  EXPECT_EQ(parse_batches({{0, 4}}, {4}), invalid);
  std::vector<int8_t> alternating(100'001, 1);
  for (size_t i = 0; i < alternating.size(); i += 2) alternating[i] = 2;
  EXPECT_EQ(parse_batches({{0, 100'000}}, alternating), invalid);
}

}  // namespace
}  // namespace quokka::share_call
