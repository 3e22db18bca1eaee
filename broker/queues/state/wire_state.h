// Kafka's requests, responses and stored records all name the fields of a share partition's state
// alike, and each has some of them. These functions copy the fields that a message has.
#pragma once

#include <type_traits>
#include <vector>

#include "broker/queues/state/share_state.h"
#include "protocol/wire/array.h"

namespace quokka {

// The type of the elements of a message's array.
template <class Elements>
using ElementOf = std::remove_cvref_t<decltype(*std::declval<Elements>().begin())>;

template <class Message>
ShareState state_from_wire(const Message& message) {
  ShareState state;
  if constexpr (requires { message.state_epoch; }) state.state_epoch = message.state_epoch;
  if constexpr (requires { message.leader_epoch; }) state.leader_epoch = message.leader_epoch;
  if constexpr (requires { message.start_offset; }) state.start_offset = message.start_offset;
  if constexpr (requires { message.delivery_complete_count; })
    state.delivery_complete_count = message.delivery_complete_count;
  if constexpr (requires { message.epoch_history; }) state.epoch_history = message.epoch_history;
  if constexpr (requires { message.state_batches; }) {
    state.batches.reserve(message.state_batches.size());
    for (const auto& each : message.state_batches)
      state.batches.push_back({each.first_offset, each.last_offset,
                               static_cast<DeliveryState>(each.delivery_state),
                               each.delivery_count});
  }
  return state;
}

// Returns the memory that the message's batches borrow. It and `state` must outlive the message.
template <class Message>
[[nodiscard]] auto state_to_wire(const ShareState& state, Message& message) {
  if constexpr (requires { message.state_epoch; }) message.state_epoch = state.state_epoch;
  if constexpr (requires { message.leader_epoch; }) message.leader_epoch = state.leader_epoch;
  if constexpr (requires { message.start_offset; }) message.start_offset = state.start_offset;
  if constexpr (requires { message.delivery_complete_count; })
    message.delivery_complete_count = state.delivery_complete_count;
  if constexpr (requires { message.epoch_history; }) message.epoch_history = state.epoch_history;
  if constexpr (requires { message.state_batches; }) {
    std::vector<ElementOf<decltype(message.state_batches)>> batches;
    batches.reserve(state.batches.size());
    for (const StateBatch& each : state.batches)
      batches.push_back(
          {each.first, each.last, static_cast<int8_t>(each.state), each.delivery_count});
    message.state_batches = batches;
    return batches;
  } else {
    return std::vector<StateBatch>();
  }
}

}  // namespace quokka
