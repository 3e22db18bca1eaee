// Converts metric samples to and from the tagged fields of DescribeCluster, in which brokers
// exchange them.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "broker/metrics/traffic.h"
#include "protocol/messages/describe_cluster.h"

namespace quokka {

// The response to a request for samples, with the memory that it borrows from.
class HistoryResponse {
 public:
  HistoryResponse(const DescribeClusterRequest& request, BrokerId self, WallTime now,
                  Traffic& traffic);
  HistoryResponse(const HistoryResponse&) = delete;
  HistoryResponse& operator=(const HistoryResponse&) = delete;

  const DescribeClusterResponse& message() const { return message_; }

 private:
  void add(BrokerId broker, const MetricHistory::Samples& samples);

  std::deque<std::vector<uint8_t>> encoded_;
  std::vector<DescribeClusterResponse::BrokerHistory> histories_;
  std::vector<Traffic::TopicRate> rates_;
  std::vector<DescribeClusterResponse::BusyTopic> busiest_topics_;
  DescribeClusterResponse message_;
};

// Ignores columns that this release does not know, and bytes that are not a whole sample.
MetricHistory::ByBroker samples_in(const DescribeClusterResponse& response);

}  // namespace quokka
