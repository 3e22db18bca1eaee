#include "broker/node/inter_broker_gate.h"

#include <string>
#include <utility>

#include "broker/handlers/handled_apis.h"

namespace quokka {
namespace {

bool needs_recognition(const Call& call) {
  switch (static_cast<ApiKey>(call.api_key())) {
    case ApiKey::FETCH:
    case ApiKey::LIST_OFFSETS:
    case ApiKey::OFFSET_FOR_LEADER_EPOCH:
      // Consumers use these APIs too, and must not pay for decoding each request twice. The client
      // id of Kafka's and Quokka's replica fetchers only starts the check, and proves nothing.
      return call.client_id().starts_with("broker-") && call.client_id().contains("-fetcher");
    case ApiKey::ADD_PARTITIONS_TO_TXN:
      return call.version() >= 4;  // KIP-890
    default:
      const HandledApi* api = find_handled_api(call.api_key());
      return api != nullptr && api->callers == Callers::brokers;
  }
}

}  // namespace

void InterBrokerGate::on_call(CallPtr call) {
  if (call->peer().may_be_broker || !needs_recognition(*call))
    return next_.on_call(std::move(call));
  std::string listener = call->peer().listener, address = call->peer().address;
  Loop& loop = call->loop();
  auto resume = [this, &loop, call = std::move(call)](bool is_broker) mutable {
    loop.post([this, call = std::move(call), is_broker]() mutable {
      call->peer().may_be_broker = is_broker;
      next_.on_call(std::move(call));
    });
  };
  coordination_.post([this, listener = std::move(listener), address = std::move(address),
                      resume = std::move(resume)]() mutable {
    recognition_.check(std::move(listener), std::move(address), std::move(resume));
  });
}

}  // namespace quokka
