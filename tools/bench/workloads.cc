#include "tools/bench/workloads.h"

#include <algorithm>
#include <iterator>

namespace quokka {
namespace {

// With batch_bytes = 1, each batch has a single record.
constexpr BenchWorkload kWorkloads[] = {
    {.name = "produce",
     .purpose = "produces as the other options specify",
     .kind = BenchWorkload::Kind::WRITE,
     .connections = 4},
    {.name = "fetch",
     .purpose = "fetches such records repeatedly",
     .kind = BenchWorkload::Kind::READ,
     .connections = 4},
    {.name = "produce-100b",
     .purpose = "records of 100 bytes in batches of 16 KiB",
     .kind = BenchWorkload::Kind::WRITE},
    {.name = "produce-1kib",
     .purpose = "records of 1 KiB in batches of 64 KiB",
     .kind = BenchWorkload::Kind::WRITE,
     .record_bytes = 1024,
     .batch_bytes = 65536},
    {.name = "produce-single",
     .purpose = "one record in each request, over 100 connections",
     .kind = BenchWorkload::Kind::WRITE,
     .connections = 100,
     .in_flight = 1,
     .batch_bytes = 1},
    {.name = "produce-replicated",
     .purpose = "produce-100b with three replicas and acks=all",
     .kind = BenchWorkload::Kind::WRITE,
     .acks = -1,
     .replicas = 3},
    {.name = "end-to-end",
     .purpose = "the latency from scheduled send to fetch, at 10,000 records of 1 KiB per second",
     .kind = BenchWorkload::Kind::END_TO_END,
     .record_bytes = 1024,
     .batch_bytes = 1,
     .rate = 10000},
    {.name = "end-to-end-replicated",
     .purpose = "end-to-end with 5,000 records per second, three replicas and acks=all",
     .kind = BenchWorkload::Kind::END_TO_END,
     .record_bytes = 1024,
     .batch_bytes = 1,
     .acks = -1,
     .replicas = 3,
     .rate = 5000},
    {.name = "keyed-events",
     .purpose = "the requests of a librdkafka application that sends 3,000 small records per "
                "second to 1,000 partitions, and polls all of them without a fetch session",
     .kind = BenchWorkload::Kind::KEYED_EVENTS,
     .connections = 1000,
     .record_bytes = 200,
     .acks = -1,
     .rate = 3000},
    {.name = "offered",
     .purpose = "the end-to-end latency of four batching producers with acks=all and a consumer, "
                "at 50,000 records of 1 KiB per second on 100 partitions",
     .kind = BenchWorkload::Kind::OFFERED,
     .connections = 100,
     .record_bytes = 1024,
     .batch_bytes = 512 << 10,
     .acks = -1,
     .rate = 50000},
    {.name = "catch-up-1",
     .purpose = "reads from the page cache over one connection",
     .kind = BenchWorkload::Kind::READ,
     .connections = 1},
    {.name = "catch-up-2",
     .purpose = "catch-up-1 over two connections",
     .kind = BenchWorkload::Kind::READ,
     .connections = 2},
    {.name = "cold-read",
     .purpose = "reads from the disk over two connections; needs --log-dirs",
     .kind = BenchWorkload::Kind::COLD_READ,
     .connections = 2},
    {.name = "connections",
     .purpose = "10,000 connections, each with one request",
     .kind = BenchWorkload::Kind::CONNECTIONS,
     .counted = "connections",
     .connections = 10000,
     .in_flight = 32},
    {.name = "metadata-storm",
     .purpose = "200 connections ask the first bootstrap server for all metadata without a pause",
     .kind = BenchWorkload::Kind::METADATA_STORM,
     .counted = "requests",
     .connections = 200},
    {.name = "listing-storm",
     .purpose = "200 connections ask the first bootstrap server for its groups without a pause",
     .kind = BenchWorkload::Kind::LISTING_STORM,
     .counted = "requests",
     .connections = 200,
     .in_flight = 1},
    {.name = "reconnect-storm",
     .purpose = "300 clients connect to the first bootstrap server again and again",
     .kind = BenchWorkload::Kind::RECONNECT_STORM,
     .counted = "connections",
     .connections = 300,
     .in_flight = 1},
    {.name = "compression-storm",
     .purpose = "30 connections produce small zstd batches that hold 32 MiB each",
     .kind = BenchWorkload::Kind::WRITE,
     .connections = 30,
     .in_flight = 1,
     .record_bytes = 1 << 20,
     .batch_bytes = 32 << 20,
     .codec = CompressionCodec::ZSTD},
    {.name = "group",
     .purpose =
         "a group of 100 members with as many partitions, until every member has its assignment",
     .kind = BenchWorkload::Kind::GROUPS,
     .counted = "members",
     .connections = 100},
    {.name = "groups",
     .purpose = "group with 100 groups of 10 members",
     .kind = BenchWorkload::Kind::GROUPS,
     .counted = "members",
     .connections = 10,
     .groups = 100},
    {.name = "queue-16",
     .purpose = "16 share consumers accept the backlog of one partition, 500 records at a time",
     .kind = BenchWorkload::Kind::QUEUE,
     .connections = 16},
    {.name = "queue-1000",
     .purpose = "queue-16 with 1,000 consumers; needs group.share.max.size=1000",
     .kind = BenchWorkload::Kind::QUEUE,
     .connections = 1000},
    {.name = "leaders",
     .purpose = "waits until all partitions of --topic have a leader that serves them",
     .kind = BenchWorkload::Kind::LEADERS,
     .counted = "partitions"},
};

}  // namespace

const BenchWorkload* workload_named(std::string_view name) {
  const auto* found = std::ranges::find(kWorkloads, name, &BenchWorkload::name);
  return found == std::end(kWorkloads) ? nullptr : found;
}

std::vector<std::string_view> workload_names() {
  std::vector<std::string_view> names;
  for (const BenchWorkload& each : kWorkloads) names.push_back(each.name);
  return names;
}

std::string workloads_text() {
  std::string text =
      "Comma-separated workloads to run. Default: " + std::string(kDefaultWorkloads) + ".";
  for (const BenchWorkload& each : kWorkloads)
    text.append(" ").append(each.name).append(": ").append(each.purpose).append(".");
  return text;
}

}  // namespace quokka
