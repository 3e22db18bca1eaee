#include "broker/link/source_watch.h"

#include "broker/link/source_queries.h"
#include "coord/link/link_chain.h"
#include "coord/link/promotion_proof.h"

namespace quokka::links {

Async<Status> watch_former_source(LinkControl& control) {
  const LinkPtr link = control.link();
  std::vector<std::string> topics, sources;
  for (const auto& [topic, mirror] : link->mirrors) {
    if (mirror.state != MirrorState::promoted || control.view()->topic(mirror.topic_id) == nullptr)
      continue;
    topics.push_back(topic);
    sources.push_back(mirror.source_topic);
  }
  std::map<std::string, SourceTail>& tails = control.facts().tails;
  std::erase_if(tails,
                [&](const auto& each) { return !std::ranges::binary_search(topics, each.first); });
  if (topics.empty()) co_return {};
  const Result<SourceCluster> source = co_await control.source().describe_topics(sources);
  if (!source) co_return {};
  std::erase_if(topics, [&](const std::string& topic) {
    return link->mirrors.at(topic).is_reversed ||
           !find_source_topic(*source, link->mirrors.at(topic));
  });
  const std::vector<TopicPartition> partitions = source_partitions(*link, topics, *source).value();
  const ListedOffsets listed =
      co_await control.source().list_offsets(*source, partitions, OffsetKind::high_watermark);
  // The links are read after the offsets, so records that were copied from here do not count.
  const auto theirs = co_await read_source_links(control.source());
  if (!theirs && theirs.code() != ErrorCode::CLUSTER_AUTHORIZATION_FAILED) co_return {};
  const LinkControl::Update follow = [&](Link& stored) {
    if (theirs) follow_chain(stored, *theirs, control.cluster_id());
  };
  const Status stored = co_await control.update(follow);
  SourceOffsets ends;
  for (const auto& [partition, end] : listed)
    if (end) ends[partition] = *end;
  if (stored) tails = find_tails(*link, topics, ends, tails, control.loop().now());
  co_return stored;
}

}  // namespace quokka::links
