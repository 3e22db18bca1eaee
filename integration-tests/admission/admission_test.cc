// Quokka admits the clients that Apache Kafka admits, for every row of table.py.
#include <gtest/gtest.h>

#include "integration-tests/admission/admission_table.h"
#include "integration-tests/promises/stored_cluster.h"

namespace quokka {
namespace {

TEST(Admission, QuokkaAdmitsWhomKafkaAdmits) {
  expect_recorded_admissions({"--quokka", program_directory() + "/quokka-broker"});
}

}  // namespace
}  // namespace quokka
