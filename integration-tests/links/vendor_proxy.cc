#include "integration-tests/links/vendor_proxy.h"

#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <list>

#include "integration-tests/coord/loopback.h"
#include "protocol/base/check.h"
#include "protocol/messages/api_versions.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/headers.h"
#include "protocol/messages/list_offsets.h"
#include "protocol/records/batch_builder.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace quokka::link_tests {
namespace {

int open_socket() {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), yes = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  return socket;
}

bool receive_frame(int socket, std::string& frame) {
  uint32_t size = 0;
  if (::recv(socket, &size, sizeof size, MSG_WAITALL) != sizeof size) return false;
  frame.resize(ntohl(size));
  return ::recv(socket, frame.data(), frame.size(), MSG_WAITALL) == std::ssize(frame);
}

bool send_frame(int socket, std::string frame) {
  const uint32_t size = htonl(static_cast<uint32_t>(frame.size()));
  frame.insert(0, reinterpret_cast<const char*>(&size), sizeof size);
  return ::send(socket, frame.data(), frame.size(), MSG_NOSIGNAL) == std::ssize(frame);
}

int16_t version_max_of(const VendorQuirks& quirks, ApiKey key) {
  return quirks.versions_max.contains(key) ? quirks.versions_max.at(key) : int16_t{INT16_MAX};
}

template <class Message>
std::string wire_text(const Message& message, int16_t version) {
  const Result<Encoded> encoded = encode(message, version);
  std::string text;
  for (const Encoded::Chunk& chunk : encoded.value().chunks()) text += text_of(chunk.bytes);
  return text;
}

std::vector<uint8_t> as_one_batch(Bytes batches) {
  std::optional<BatchBuilder> builder;
  for (BatchCursor cursor(batches); const std::optional<BatchView> batch = cursor.next();) {
    RecordCursor records(*batch, batch->payload());
    for (RecordView record; records.next(record);) {
      if (text_of(record.value.value_or(Bytes())) == "hidden") continue;
      if (!builder) builder.emplace(BatchFields{record.offset, batch->leader_epoch()});
      builder->add_at(record.offset, record);
    }
  }
  return builder ? builder->build() : std::vector<uint8_t>();
}

std::string with_quirks(FetchResponse response, int16_t version, const VendorQuirks& quirks) {
  response.throttle_time_ms = quirks.throttle_ms;
  if (quirks.throttle_ms > 0) response.responses = {};
  std::list<std::vector<uint8_t>> batches;
  for (auto& topic : response.responses)
    for (auto& each : topic.partitions)
      if (quirks.encodes_again && each.records.bytes)
        each.records.bytes = Bytes(batches.emplace_back(as_one_batch(*each.records.bytes)));
  return wire_text(response, version);
}

std::string with_quirks(ApiVersionsResponse response, int16_t version, const VendorQuirks& quirks) {
  std::vector<ApiVersionsResponse::ApiVersion> offered;
  for (auto api : response.api_keys) {
    api.max_version = std::min(api.max_version, version_max_of(quirks, ApiKey{api.api_key}));
    if (api.max_version >= 0) offered.push_back(api);
  }
  response.api_keys = offered;
  return wire_text(response, version);
}

std::string with_quirks(DescribeConfigsResponse response, int16_t version,
                        const VendorQuirks& quirks) {
  for (auto& result : response.results)
    for (auto& config : result.configs)
      for (const auto& [key, value] : quirks.config_values)
        if (config.name == key) config.value = value;
  return wire_text(response, version);
}

std::string with_quirks(ListOffsetsResponse response, int16_t version, const VendorQuirks& quirks) {
  for (auto& topic : response.topics)
    for (auto& each : topic.partitions)
      // A lookup of the log's start or end returns an offset without a timestamp.
      if (quirks.fails_timestamp_lookups && (each.timestamp >= 0 || each.offset.value < 0))
        each.error_code = ErrorCode::UNSUPPORTED_FOR_MESSAGE_FORMAT;
  return wire_text(response, version);
}

template <class Response>
void rewrite(std::string& frame, int16_t version, const VendorQuirks& quirks) {
  const ApiEntry& api = *api_entry(static_cast<int16_t>(Response::kApiKey));
  size_t body = 0;
  if (!decode_response_header(bytes_of(frame), api.response_header_version(version), body)) return;
  Arena arena(1 << 24);
  const Result<Response> response = decode<Response>(bytes_of(frame).subspan(body), version, arena);
  frame = frame.substr(0, body) + with_quirks(response.value(), version, quirks);
}

}  // namespace

VendorProxy::VendorProxy(int port, int broker_port) : listener_(open_socket()) {
  const sockaddr_in address = loopback(port);
  const int bound = ::bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof address);
  QUOKKA_CHECK(bound == 0 && ::listen(listener_, SOMAXCONN) == 0, "the proxy cannot listen");
  acceptor_ = std::thread([this, broker_port] { accept_all(broker_port); });
}

VendorProxy::~VendorProxy() {
  ::shutdown(listener_, SHUT_RDWR);
  acceptor_.join();
  ::close(listener_);
}

void VendorProxy::imitate(VendorQuirks quirks) {
  const std::lock_guard lock(mutex_);
  quirks_ = std::move(quirks);
  counts_.clear();
}

int VendorProxy::request_count(ApiKey key) {
  const std::lock_guard lock(mutex_);
  return counts_[key];
}

void VendorProxy::accept_all(int broker_port) {
  const auto finish = [](Connection& each) {
    for (const int socket : {each.client, each.broker}) ::shutdown(socket, SHUT_RDWR);
    each.thread.join();
    for (const int socket : {each.client, each.broker}) ::close(socket);
    return true;
  };
  std::list<Connection> connections;
  for (int client = 0; (client = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC)) >= 0;) {
    connections.remove_if([&](Connection& each) { return each.is_over && finish(each); });
    Connection& added = connections.emplace_back();
    added.client = client;
    added.broker = open_socket();
    added.thread = std::thread([this, &added, address = loopback(broker_port)] {
      bool is_open =
          ::connect(added.broker, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
      while (is_open) is_open = forward_request(added);
      ::shutdown(added.client, SHUT_RDWR);
      added.is_over = true;
    });
  }
  connections.remove_if(finish);
}

bool VendorProxy::forward_request(const Connection& connection) {
  std::string frame;
  if (!receive_frame(connection.client, frame)) return false;
  const ApiKey key{load_be<int16_t>(bytes_of(frame).data())};
  const auto version = load_be<int16_t>(bytes_of(frame).data() + 2);
  if (!send_frame(connection.broker, frame) || !receive_frame(connection.broker, frame))
    return false;
  {
    const std::lock_guard lock(mutex_);
    ++counts_[key];
    if (version > version_max_of(quirks_, key)) return false;
    if (key == ApiKey::FETCH) rewrite<FetchResponse>(frame, version, quirks_);
    if (key == ApiKey::LIST_OFFSETS) rewrite<ListOffsetsResponse>(frame, version, quirks_);
    if (key == ApiKey::API_VERSIONS) rewrite<ApiVersionsResponse>(frame, version, quirks_);
    if (key == ApiKey::DESCRIBE_CONFIGS) rewrite<DescribeConfigsResponse>(frame, version, quirks_);
  }
  return send_frame(connection.client, std::move(frame));
}

}  // namespace quokka::link_tests
