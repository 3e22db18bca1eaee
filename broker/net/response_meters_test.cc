#include "broker/net/response_meters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "protocol/messages/produce.h"
#include "protocol/wire/writer.h"

namespace quokka {
namespace {

TEST(ResponseMeters, CountEachErrorCodeOfAnEncodedResponseOnce) {
  std::vector<ProduceResponse::TopicProduceResponse::PartitionProduceResponse> partitions(4);
  partitions[0].error_code = partitions[2].error_code = ErrorCode::NOT_ENOUGH_REPLICAS;
  partitions[3].error_code = ErrorCode::INVALID_TIMESTAMP;
  std::vector<ProduceResponse::TopicProduceResponse> topics(1);
  topics[0].partition_responses = partitions;
  ProduceResponse response;
  response.responses = topics;

  Registry registry;
  ResponseMeters meters(registry);
  EXPECT_THAT(registry.render(), testing::HasSubstr("error=\"NOT_ENOUGH_REPLICAS\"} 0\n"));
  meters.on_response(0, encode(response, 9)->error_counts());
  const auto count = [&](const char* error) {
    const Labels labels{{"request", "Produce"}, {"error", error}};
    return registry.meter("kafka_network_RequestMetrics", "ErrorsPerSec", labels).count();
  };
  EXPECT_EQ(count("NONE"), 1U);
  EXPECT_EQ(count("NOT_ENOUGH_REPLICAS"), 2U);
  EXPECT_EQ(count("INVALID_TIMESTAMP"), 1U);
}

TEST(ResponseMeters, DeprecatedVersionsHaveALimitedNumberOfSeries) {
  Registry registry;
  ResponseMeters meters(registry);
  meters.on_request(0, 3, {});
  EXPECT_THAT(registry.render(), testing::Not(testing::HasSubstr("Deprecated")));
  for (size_t i = 0; i < ClientSoftware::kDistinctMax + 5; ++i)
    meters.on_request(0, 2, {"library", std::to_string(i)});
  EXPECT_THAT(registry.render(),
              testing::HasSubstr(R"(request="Produce",version="2",clientSoftwareName="other",)"
                                 "clientSoftwareVersion=\"other\"} 5\n"));
}

}  // namespace
}  // namespace quokka
