#include "coord/link/topic_selection.h"

#include <fmt/core.h>

#include <algorithm>

#include "protocol/base/topic_name.h"

namespace quokka::links {
namespace {

// Two topics collide if their names differ only in '.' and '_'.
std::string collision_key(std::string topic) {
  std::ranges::replace(topic, '.', '_');
  return topic;
}

// Returns why a promoted topic no longer continues the source's, or "".
std::string why_abandoned(const Link& link, const std::string& topic, const SourceCluster& source,
                          const ClusterView& view) {
  const Mirror& mirror = link.mirrors.at(topic);
  if (mirror.state != MirrorState::promoted) return "";
  const std::string advice = ". `quokka link resume --topic " + topic +
                             "` copies it again, once no such topic exists here";
  if (view.topic(mirror.topic_id) == nullptr)
    return "it was promoted and then deleted here" + advice;
  if (find_source_topic(source, mirror).code() == kSourceTopicGone)
    return "it was promoted here, and then replaced in the source" + advice;
  return mirror.promotion.has_differed && !mirror.is_reversed
             ? "it differed from the source when it was made writable here. `quokka link revert "
               "--topic " +
                   topic + "` sets its own records aside"
             : "";
}

std::map<std::string, std::string> taken_names(const ClusterView& view, const LinkTable& links) {
  std::map<std::string, std::string> taken;
  for (const auto& [link_name, link] : links)
    for (const auto& [topic, mirror] : link->mirrors)
      taken.emplace(collision_key(topic), topic + " of link " + link_name);
  view.for_each_topic(
      [&](const TopicView& topic) { taken.emplace(collision_key(topic.name), topic.name); });
  return taken;
}

}  // namespace

Result<NamePatterns> NamePatterns::compile(const std::vector<std::string>& expressions,
                                           const char* option) {
  if (expressions.size() > kCountMax)
    return invalid_request(fmt::format("{} may be given at most {} times.", option, kCountMax));
  NamePatterns compiled;
  for (const std::string& expression : expressions) {
    Result<Re2Pattern> pattern = Re2Pattern::compile(expression);
    if (!pattern)
      return invalid_request(
          fmt::format("{} '{}' is not a valid regular expression ({}). Write '.*' for any text.",
                      option, expression, pattern.error().message));
    compiled.patterns_.push_back(*std::move(pattern));
  }
  return compiled;
}

bool NamePatterns::matches(std::string_view text) const {
  return std::ranges::any_of(patterns_, [&](const Re2Pattern& each) { return each.matches(text); });
}

bool is_cluster_topic(std::string_view topic) {
  constexpr std::string_view kPrefixes[] = {
      "__amazon_msk_canary", "__cluster_metadata",    "__CruiseControl", "__KafkaCruiseControl",
      "__redpanda",          "__remote_log_metadata", "__strimzi_"};
  return is_internal_topic(topic) || std::ranges::any_of(kPrefixes, [&](std::string_view each) {
           return topic.starts_with(each);
         });
}

LinkPtr mirroring_link(const LinkTable& links, const std::string& topic) {
  for (const auto& [link_name, link] : links)
    if (const auto found = link->mirrors.find(topic);
        found != link->mirrors.end() && found->second.state != MirrorState::promoted)
      return link;
  return nullptr;
}

bool is_deleted_after_promotion(const Link& link, const std::string& topic,
                                const ClusterView& view) {
  return link.mirrors.at(topic).state == MirrorState::promoted && view.topic(topic) == nullptr;
}

Result<NewMirrors> find_new_mirrors(const Link& link, const SourceCluster& source,
                                    const std::set<std::string>& echoes, const ClusterView& view,
                                    const LinkTable& links) {
  const LinkOptions& options = link.options;
  const Result<NamePatterns> included = NamePatterns::compile(options.topics, "--topic");
  if (!included) return included.error();
  const auto excluded = NamePatterns::compile(options.excluded_topics, "--exclude-topic");
  if (!excluded) return excluded.error();
  NewMirrors found;
  std::optional<std::map<std::string, std::string>> taken;
  for (const auto& [source_name, topic] : source.topics) {
    if (echoes.contains(source_name) || !source_name.starts_with(options.source_prefix)) continue;
    const std::string bare = source_name.substr(options.source_prefix.size());
    const std::string local = options.prefix + bare;
    const bool is_known = link.mirrors.contains(local);
    const std::string abandoned = is_known ? why_abandoned(link, local, source, view) : "";
    if ((is_known && abandoned.empty()) || is_internal_topic(bare) ||
        (is_cluster_topic(bare) && !std::ranges::contains(options.topics, bare)) ||
        !included->matches(bare) || excluded->matches(bare))
      continue;
    const Mirror mirror{.source_topic = source_name,
                        .source_topic_id = topic.id,
                        .partition_count = static_cast<int32_t>(topic.leaders.size())};
    if (!taken) taken = taken_names(view, links);
    std::string why;
    if (is_known) {
      why = abandoned;
    } else if (topic.error != ErrorCode::NONE || topic.leaders.empty()) {
      why = fmt::format("the source describes no partitions of it ({})", name(topic.error));
    } else if (!is_valid_topic_name(local)) {
      why = local + " is not a valid topic name";
    } else if (const auto [other, is_free] = taken->emplace(collision_key(local), local); is_free) {
      found.mirrors[local] = mirror;
    } else {
      why = "this cluster already has topic " + other->second;
      if (view.topic(local) != nullptr && !mirroring_link(links, local))
        found.adoptable[local] = mirror;
    }
    if (!why.empty())
      found.missing[source_name] =
          fmt::format("Topic {} cannot be mirrored, because {}.", source_name, why);
  }
  return found;
}

Result<std::vector<std::string>> select_mirrors(const Link& link,
                                                const std::vector<std::string>& selectors) {
  std::set<std::string> selected;
  for (const std::string& selector : selectors) {
    if (link.mirrors.contains(selector)) {
      selected.insert(selector);
      continue;
    }
    const Result<NamePatterns> pattern = NamePatterns::compile({selector}, "--topic");
    if (!pattern) return pattern.error();
    bool has_match = false;
    for (const auto& [topic, mirror] : link.mirrors) {
      if (!pattern->matches(topic)) continue;
      has_match = true;
      selected.insert(topic);
    }
    if (!has_match)
      return invalid_request(fmt::format(
          "--topic '{}' matches no topic of link {}. `quokka link status` lists its topics.",
          selector, link.name));
  }
  if (selectors.empty())
    for (const auto& [topic, mirror] : link.mirrors) selected.insert(topic);
  return std::vector(selected.begin(), selected.end());
}

Result<std::vector<std::string>> select_existing_mirrors(const Link& link,
                                                         const std::vector<std::string>& selectors,
                                                         const ClusterView& view) {
  Result<std::vector<std::string>> topics = select_mirrors(link, selectors);
  if (!topics || topics->empty()) return topics;
  std::erase_if(*topics, [&](const std::string& topic) {
    return is_deleted_after_promotion(link, topic, view);
  });
  if (!topics->empty()) return topics;
  return invalid_request(
      "The selected topics were deleted after their promotion. `quokka link resume` with --topic "
      "copies them again.");
}

}  // namespace quokka::links
