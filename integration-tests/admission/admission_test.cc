// Quokka admits the clients that Apache Kafka admits, for every row of table.py.
#include <gtest/gtest.h>

#include "integration-tests/admission/admission_table.h"
#include "integration-tests/promises/stored_cluster.h"

namespace quokka {
namespace {

// On a busy machine, the whole table takes longer than the time limit of one test.
constexpr int kShards = 3;

class Admission : public testing::TestWithParam<int> {};

TEST_P(Admission, QuokkaAdmitsWhomKafkaAdmits) {
  expect_recorded_admissions({"--quokka", program_directory() + "/quokka-broker", "--shard",
                              std::to_string(GetParam()), std::to_string(kShards)});
}

INSTANTIATE_TEST_SUITE_P(Shards, Admission, testing::Range(0, kShards));

}  // namespace
}  // namespace quokka
