#include "coord/remote/layout.h"

#include <charconv>

#include <fmt/core.h>

namespace quokka::remote_layout {

std::string topic_folder(std::string_view topic, const TopicId& id) {
  return fmt::format("{}{}/{}/", kTopicsFolder, topic, id.str());
}

std::string topic_key(std::string_view topic, const TopicId& id) {
  return topic_folder(topic, id) + "topic.json";
}

std::string partition_folder(const TopicPartition& partition, const TopicId& id) {
  return fmt::format("{}{}/", topic_folder(partition.topic, id), partition.partition.value);
}

std::string manifest_key(const std::string& folder) { return folder + "manifest.json"; }

std::string segments_folder(const std::string& folder) { return folder + "segments/"; }

std::string object_key(const std::string& folder, const RemoteName& name, std::string_view suffix) {
  return fmt::format("{}{}{}", segments_folder(folder), name_text(name), suffix);
}

std::string key_before(const std::string& folder, Offset base) {
  return fmt::format("{}{:020}", segments_folder(folder), base.value);
}

std::string name_text(const RemoteName& name) {
  return fmt::format("{:020}-{:020}-{}-{:016x}", name.base.value, name.end.value,
                     name.leader_epoch.value, name.nonce);
}

std::optional<RemoteName> parse_name(std::string_view key) {
  std::string_view text = key.substr(key.rfind('/') + 1);
  text = text.substr(0, text.find('.'));
  const char* next = text.data();
  const char* const end = next + text.size();
  const auto read = [&](auto& value, int base) {
    next = std::from_chars(next, end, value, base).ptr;
    if (next != end) ++next;
  };
  RemoteName name;
  read(name.base.value, 10);
  read(name.end.value, 10);
  read(name.leader_epoch.value, 10);
  read(name.nonce, 16);
  if (name.base.value < 0 || name.end <= name.base || name_text(name) != text) return std::nullopt;
  return name;
}

}  // namespace quokka::remote_layout
