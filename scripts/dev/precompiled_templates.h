// Uses the templates that most batches would otherwise instantiate and emit for themselves. clang
// stores the instantiations in the precompiled header. No function here is ever called.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/properties.h"
#include "protocol/base/scope.h"
#include "protocol/base/uuid.h"
#include "protocol/client/typed_call.h"
#include "protocol/messages/metadata.h"

namespace quokka::precompiled {

template <class T>
T& any_value() {
  std::unreachable();
}

template <class T>
void use_movable() {
  Result<T> result = std::move(any_value<T>());
  result = result ? Error{result.code(), ""} : result.error();
  (void)result.operator->(), (void)std::as_const(result).operator->();
  (void)*result, (void)*std::as_const(result);
  std::optional<T> optional = *std::move(result), none = std::nullopt;
  if (optional && !none.has_value()) optional.reset();
  (void)*optional, (void)*std::as_const(optional), (void)optional.operator->();
}

template <class T>
void use_copyable() {
  use_movable<T>();
  T value{}, copy = value;
  value = copy;
  value = T();
  std::optional<T> optional = value, other = optional, constant = std::as_const(value);
  optional = other;
  optional = std::move(constant);
  optional = value;
  optional = other.value_or(T());
  (void)(optional == other);
}

template <class Container>
void use_container() {
  using Element = typename Container::value_type;
  Container first, second{Element()}, third(first.begin(), first.end());
  first = Container(second);
  second = third;
  for (auto& each : first) second.insert(second.end(), each);
  for (auto& each : std::as_const(first)) (void)each;
  if (first == second || first.empty() || first.size() > 1) first.clear();
  first.erase(first.begin());
  Result<Container> result = std::move(first);
}

template <class T>
void use_vector() {
  use_container<std::vector<T>>();
  std::vector<T> values(1), more(1, T());
  const std::vector<T>& fixed = more;
  values.reserve(1);
  values.resize(1);
  values.push_back(T());
  values.push_back(fixed.front());
  values.emplace_back(values[0]) = fixed.back();
  values.insert(values.end(), fixed.begin(), fixed.end());
  values.assign(fixed.begin(), fixed.end());
  (void)std::find(fixed.begin(), fixed.end(), fixed[0]);
  (void)std::ranges::find(fixed, values.at(0));
  (void)std::ranges::contains(fixed, fixed.at(0));
  (void)std::ranges::count(fixed, fixed.at(0));
  std::sort(values.begin(), values.end());
  std::ranges::sort(values);
}

template <class Tree>
void use_tree() {
  use_container<Tree>();
  Tree tree;
  const typename Tree::key_type key{};
  if (tree.contains(key) || tree.count(key) > 0 || tree.find(key) == tree.end()) tree.erase(key);
  tree.insert(*std::as_const(tree).find(key));
  tree.insert(typename Tree::value_type());
  if constexpr (requires { tree.at(key); }) {
    tree[key] = tree[typename Tree::key_type()] = tree.at(key);
    tree.emplace(key, std::as_const(tree).at(key));
  }
}

template <class... T>
void use_everywhere() {
  ((use_copyable<T>(), use_vector<T>(), use_tree<std::set<T>>()), ...);
}

inline void use_strings(std::string text, const std::string& other, std::string_view view) {
  text = "a" + other + "b" + 'c' + (other + other) + other + (other + "d") + (other + 'e');
  text += "a" + (other + std::string(view)) + std::string(1, 'b') + std::string(view.data(), 1);
  ((text = view) += view).append(view).insert(0, other).erase(0, 1).resize(1);
  ((text = "a") += 'b') += "c";
  if (text.starts_with("a") || text.ends_with("b") || text == "c") text.clear();
  text = other.substr(other.find("a"), other.find('b') + other.find(text) + other.rfind('c'));
  text = fmt::format("{}{}{}{}{}{}{}", text, view, 1, 1L, 1UL, 1.0, other.c_str());
}

inline void use_templates() {
  use_everywhere<std::string, std::string_view, int32_t, int64_t, size_t, BrokerId, PartitionIndex,
                 TopicPartition, Uuid, Offset>();
  use_vector<uint8_t>();
  use_vector<std::pair<std::string, std::string>>();
  use_tree<std::map<std::string, std::string>>();
  use_tree<Properties>();
  use_tree<std::map<TopicPartition, Offset>>();
  use_copyable<bool>();
  use_copyable<int16_t>();
  use_copyable<Duration>();
  use_copyable<MonoTime>();
  use_copyable<WallTime>();
  use_movable<Encoded>();
  use_movable<ClientRequest>();
  use_movable<ClientResponse>();
  use_movable<Answer<MetadataResponse>>();
  send<MetadataResponse>(any_value<ClientConnection>(), MetadataRequest(), 0, nullptr);
}

}  // namespace quokka::precompiled
