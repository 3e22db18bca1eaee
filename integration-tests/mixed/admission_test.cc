// Confirms the outcomes that integration-tests/admission has recorded for Apache Kafka.
#include <gtest/gtest.h>

#include <cstdlib>

#include "integration-tests/admission/admission_table.h"

namespace quokka {
namespace {

TEST(Admission, KafkaAdmitsWhomItWasRecordedToAdmit) {
  const char* const tree = std::getenv("QUOKKA_KAFKA_TREE");
  if (tree == nullptr)
    GTEST_SKIP() << "QUOKKA_KAFKA_TREE names no tree of Apache Kafka: make mixed-test";
  std::vector<std::string> arguments = {"--kafka", tree};
  if (std::getenv("QUOKKA_RECORD") != nullptr) arguments.emplace_back("--record");
  expect_recorded_admissions(arguments);
}

}  // namespace
}  // namespace quokka
