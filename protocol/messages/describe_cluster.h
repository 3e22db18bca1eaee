// DescribeCluster (key 60), versions 0-2, flexible from 0.
//
// 1: brokers or controllers (KIP-919).
//
// Not in Kafka: tagged fields 30 and 31 ask for the problems of the cluster and list them. Brokers of Kafka ignore them, and clients get them only if
// they ask. Tagged fields 26 to 29 request and return the dashboard's metric samples. They travel
// in this API because a broker that does not know them responds without checking an ACL.
// Tagged field 25 requests and returns the balancer's report, which only the controller has.
// Tagged field 24 is a query about links, and 23 has the controller's orders for a link. Tagged
// field 24 of the response has the result of either (coord/link/link_json.h).
//
// Version 2 can include fenced brokers (KIP-1073).
#pragma once

#include "protocol/messages/api_table.h"
#include "protocol/wire/codec.h"

namespace quokka {

struct DescribeClusterRequest {
  static constexpr const char* kName = "DescribeClusterRequest";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_CLUSTER;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 2, kFlexibleFrom = 0;
  bool include_cluster_authorized_operations = false;
  int8_t endpoint_type = 1;
  int64_t history_after_ms = -1;  // 0 or above requests the broker's samples since then
  bool include_busiest_topics = false;
  bool include_history_copies = false;  // the samples that the broker keeps for other brokers
  Array<BrokerId> history_copies_except;
  bool explain_alone = false;                // the broker tells what it knows itself, and asks no other
  std::optional<std::string_view> question;  // "topic=orders&partition=3"; "" asks for whatever is wrong
  int8_t balance_query = 0;                  // a BalanceQuery (coord/balance/balancer.h)
  bool include_fenced_brokers = false;
  Bytes link_orders;
  Bytes link_query;
  int64_t plan_id = 0;  // see Question
};

inline void fields(Codec& c, DescribeClusterRequest& m) {
  c.field(m.include_cluster_authorized_operations, "include_cluster_authorized_operations");
  c.field(m.endpoint_type, "endpoint_type", since(1));
  c.field(m.include_fenced_brokers, "include_fenced_brokers", since(2));
  c.tag(m.plan_id, 22, "plan_id", always().or_dropped());
  c.tag(m.link_orders, 23, "link_orders", always().or_dropped());
  c.tag(m.link_query, 24, "link_query", always().or_dropped());
  c.tag(m.balance_query, 25, "balance_query", always().or_dropped());
  c.tag(m.history_after_ms, 26, "history_after_ms", always().or_dropped());
  c.tag(m.include_busiest_topics, 27, "include_busiest_topics", always().or_dropped());
  c.tag(m.include_history_copies, 28, "include_history_copies", always().or_dropped());
  c.tag(m.history_copies_except, 29, "history_copies_except", always().or_dropped());
  c.tag(m.explain_alone, 30, "explain_alone", always().or_dropped());
  c.tag(m.question, 31, "question", always().or_dropped(), always());
}

struct DescribeClusterResponse {
  static constexpr const char* kName = "DescribeClusterResponse";
  static constexpr ApiKey kApiKey = ApiKey::DESCRIBE_CLUSTER;
  static constexpr int16_t kVersionMin = 0, kVersionMax = 2, kFlexibleFrom = 0;
  struct DescribeClusterBroker {
    BrokerId broker_id{0};
    std::string_view host;
    int32_t port = 0;
    std::optional<std::string_view> rack;
    bool is_fenced = false;
  };
  struct Problem {
    std::string_view kind;
    int8_t severity = 0;  // 0 error, 1 warning, 2 notice
    std::string_view subject;
    int64_t since_ms = -1;
    std::string_view cause;
    std::string_view advice;
  };
  // samples := (at_ms:int64 value:float32{columns})*. A later release may append columns.
  struct BrokerHistory {
    BrokerId broker_id{0};
    int16_t columns = 0;
    Bytes samples;
  };
  struct BusyTopic {
    std::string_view topic;
    double records = 0;  // per second
    double bytes = 0;
  };
  int32_t throttle_time_ms = 0;
  ErrorCode error_code = ErrorCode::NONE;
  std::optional<std::string_view> error_message;
  int8_t endpoint_type = 1;
  std::string_view cluster_id;
  BrokerId controller_id;
  Array<DescribeClusterBroker> brokers;
  int32_t cluster_authorized_operations = INT32_MIN;
  int64_t history_wall_ms = -1;  // the broker's clock; -1 if it returns no samples
  bool is_history_restored = false;  // it has fetched its samples from before its last start
  Array<BrokerHistory> histories;
  Array<BusyTopic> busiest_topics;
  bool is_development_build = false;  // It is set together with wall_ms.
  int64_t wall_ms = -1;  // the clock of a broker that was asked to explain; -1: it does not explain
  Array<Problem> problems;
  Bytes balance_report;  // JSON
  Bytes link_report;     // JSON
};

inline void fields(Codec& c, DescribeClusterResponse::DescribeClusterBroker& m) {
  c.field(m.broker_id, "broker_id");
  c.field(m.host, "host");
  c.field(m.port, "port");
  c.field(m.rack, "rack", always(), always());
  c.field(m.is_fenced, "is_fenced", since(2));
}
inline void fields(Codec& c, DescribeClusterResponse::Problem& m) {
  c.field(m.kind, "kind");
  c.field(m.severity, "severity");
  c.field(m.subject, "subject");
  c.field(m.since_ms, "since_ms");
  c.field(m.cause, "cause");
  c.field(m.advice, "advice");
}
inline void fields(Codec& c, DescribeClusterResponse::BrokerHistory& m) {
  c.field(m.broker_id, "broker_id");
  c.field(m.columns, "columns");
  c.field(m.samples, "samples");
}
inline void fields(Codec& c, DescribeClusterResponse::BusyTopic& m) {
  c.field(m.topic, "topic");
  c.field(m.records, "records");
  c.field(m.bytes, "bytes");
}
inline void fields(Codec& c, DescribeClusterResponse& m) {
  c.field(m.throttle_time_ms, "throttle_time_ms");
  c.field(m.error_code, "error_code");
  c.field(m.error_message, "error_message", always(), always());
  c.field(m.endpoint_type, "endpoint_type", since(1));
  c.field(m.cluster_id, "cluster_id");
  c.field(m.controller_id, "controller_id");
  c.field(m.brokers, "brokers");
  c.field(m.cluster_authorized_operations, "cluster_authorized_operations");
  c.tag(m.is_development_build, 23, "is_development_build", always().or_dropped());
  c.tag(m.link_report, 24, "link_report", always().or_dropped());
  c.tag(m.balance_report, 25, "balance_report", always().or_dropped());
  c.tag(m.history_wall_ms, 26, "history_wall_ms", always().or_dropped());
  c.tag(m.is_history_restored, 27, "is_history_restored", always().or_dropped());
  c.tag(m.histories, 28, "histories", always().or_dropped());
  c.tag(m.busiest_topics, 29, "busiest_topics", always().or_dropped());
  c.tag(m.wall_ms, 30, "wall_ms", always().or_dropped());
  c.tag(m.problems, 31, "problems", always().or_dropped());
}

}  // namespace quokka
