#include "broker/link/promoter.h"

#include <utility>

#include "broker/link/source_watch.h"
#include "coord/causes/problem.h"
#include "coord/link/topic_selection.h"

namespace quokka::links {
namespace {

constexpr Duration kProofLifetime = Duration::seconds(60);

Error unproven(const Error& cause) {
  return invalid_request(cause.message +
                         " `promote` needs the source to prove that nothing is missing. If the "
                         "source is lost, use `quokka link failover`.");
}

Status take_offsets(const ListedOffsets& listed, SourceOffsets& into) {
  for (const auto& [partition, offset] : listed) {
    if (!offset) return offset.error();
    into[partition] = *offset;
  }
  return {};
}

std::vector<std::string> promotion_steps(const std::vector<std::string>& topics) {
  return {
      "Check that the source is no longer written to, and that the mirrors have all its records.",
      "Copy the configs and group offsets for the last time.",
      "Make these topics writable: " + list_text(topics) + "."};
}

// A leader change in the source is over in a moment.
bool is_transient(ErrorCode code) {
  return code == ErrorCode::NOT_LEADER_OR_FOLLOWER || code == ErrorCode::FENCED_LEADER_EPOCH ||
         code == ErrorCode::UNKNOWN_LEADER_EPOCH || code == ErrorCode::OFFSET_NOT_AVAILABLE;
}

}  // namespace

Async<Result<LinksReport>> Promoter::run(const LinkCommand& command) {
  const MonoTime now = control_.context().loop().now();
  std::erase_if(proofs_,
                [now](const auto& each) { return now - each.second->used_at > kProofLifetime; });
  std::shared_ptr<Proof> proof = command.is_executed ? proofs_[command.selected_topics] : nullptr;
  if (!proof || !command.is_repeated) proof = std::make_shared<Proof>();
  if (command.is_executed) proofs_[command.selected_topics] = proof;
  proof->used_at = now;

  LinksReport report;
  const Result<std::vector<std::string>> topics = select(command, *proof, report);
  if (!topics) co_return topics.error();
  if (!topics->empty() ||
      (command.selected_topics.empty() && control_.link()->state <= LinkState::paused)) {
    const Result<bool> has_begun = co_await prove(command, *proof, report);
    if (!has_begun) co_return has_begun.error();
    if (!*has_begun) co_return report;
    co_await control_.poll();
  }
  co_await control_.poll();
  report.warnings = proof->warnings;
  report.waits_for = why_not_writable(*control_.link(), report.selected_topics,
                                      control_.facts().progress, *control_.view());
  if (!report.waits_for.empty()) co_return report;

  // Unless the source is fenced, a producer may have written to it right after the proof. The
  // topics of an earlier command may also have grown there because they were reversed.
  const Status watched = co_await watch_former_source(control_);
  if (!watched) co_return watched.error();
  const LinkPtr link = control_.link();
  const std::vector<std::string> certified =
      certified_topics(*link, report.selected_topics, proof->topics);
  const Result<SourceEnds> source = co_await read_ends(*link, certified);
  if (is_transient(source.code()))
    report.waits_for = source.error().message;
  else if (!source)
    co_return invalid_request(
        "The topics take writes, but the source could not be checked for late records. " +
        source.error().message + " Run the command again to repeat the check.");
  else if (const Status whole =
               check_nothing_followed(*link, certified, source->log_ends, proof->ends);
           !whole)
    co_return whole.error();
  co_return report;
}

Result<std::vector<std::string>> Promoter::select(const LinkCommand& command, Proof& proof,
                                                  LinksReport& report) {
  const LinkPtr link = control_.link();
  const auto selected = select_existing_mirrors(*link, command.selected_topics, *control_.view());
  if (!selected) return selected.error();
  report.selected_topics = *selected;
  std::vector<std::string> topics;
  for (const std::string& topic : *selected) {
    const MirrorState state = link->mirrors.at(topic).state;
    if (state < MirrorState::promoting) topics.push_back(topic);
    if (state < MirrorState::promoted) proof.topics.insert(topic);
    if (state == MirrorState::promoting) report.steps = {"Complete the promotion that has begun."};
  }
  return topics;
}

Async<Result<bool>> Promoter::prove(const LinkCommand& command, Proof& proof, LinksReport& report) {
  const bool is_whole = command.selected_topics.empty();
  const Async<Status> watch = watch_former_source(control_);
  const Status synced = co_await syncs_.topics();
  [[maybe_unused]] const Status watched = co_await watch;
  const LinkPtr link = control_.link();
  const Result<std::vector<std::string>> topics = select(command, proof, report);
  if (!topics) co_return topics.error();
  const Result<SourceEnds> source = co_await read_ends(*link, *topics);
  if (!source) {
    report.waits_for = source.error().message;
    co_return is_transient(source.code()) ? Result<bool>(false) : unproven(source.error());
  }
  co_await control_.poll();
  const MonoTime now = control_.loop().now();
  const Status complete = synced ? check_no_topic_is_missing(control_.facts()) : synced;
  const Status quiet = check_source_is_quiet(*source, proof.ends);
  const auto missing = find_missing_records(*link, *topics, *source, control_.facts(), now);
  if (!missing) co_return missing.error();
  if (const Status whole = check_no_tails(*link, report.selected_topics, control_.facts()); !whole)
    co_return whole.error();
  if (is_whole && !complete) co_return invalid_request(complete.error().message);
  report.warnings = syncs_.warnings(*topics);
  report.steps = promotion_steps(*topics);
  if (!command.is_executed) {
    if (!quiet) report.warnings.push_back(quiet.error().message);
    if (!missing->empty()) report.warnings.push_back(*missing);
    co_return false;
  }
  if (!quiet) co_return quiet.error();
  // A partition that is new to the proof must be quiet too.
  if (!proof.quiet_since || proof.ends != source->log_ends) {
    proof.ends = source->log_ends;
    proof.quiet_since = now;
    proof.has_copied_offsets = false;
  }
  report.waits_for = *missing;
  if (report.waits_for.empty() && now - proof.quiet_since.value_or(now) < kQuietPeriod)
    report.waits_for = "The source must stay unchanged for a few seconds.";
  // The ends are read once more after the offsets, so that the promotion follows them closely.
  const bool has_copied_offsets = std::exchange(proof.has_copied_offsets, false);
  if (!report.waits_for.empty()) co_return false;
  if (!has_copied_offsets) {
    const Status copied = co_await syncs_.last(*topics);
    proof.has_copied_offsets = copied.ok();
    report.waits_for = "The configs and group offsets are being copied." +
                       (copied ? "" : " " + copied.error().message);
    co_return false;
  }
  proof.warnings = report.warnings;
  const LinkControl::Change promote = [&](Link& stored) {
    return promote_proven(stored, *link, *topics, is_whole, control_.facts(),
                          control_.loop().wall_now());
  };
  const Status stored = co_await control_.change(promote);
  co_return stored ? Result<bool>(true) : stored.error();
}

Async<Result<SourceEnds>> Promoter::read_ends(const Link& link, std::vector<std::string> topics) {
  std::vector<std::string> sources;
  for (const std::string& topic : topics) sources.push_back(link.mirrors.at(topic).source_topic);
  SourceClient& source = control_.source();
  const Result<SourceCluster> cluster = co_await source.describe_everywhere(sources);
  // The source may delete a topic after its promotion.
  std::erase_if(topics, [&](const std::string& topic) {
    const Mirror& mirror = link.mirrors.at(topic);
    return cluster && mirror.state == MirrorState::promoted &&
           find_source_topic(*cluster, mirror).code() == kSourceTopicGone;
  });
  const auto partitions = cluster ? source_partitions(link, topics, *cluster) : cluster.error();
  if (!partitions) co_return partitions.error();
  SourceEnds ends{*cluster, {}, {}};
  ListedOffsets listed =
      co_await source.list_offsets(*cluster, *partitions, OffsetKind::last_stable);
  if (const Status status = take_offsets(listed, ends.stable_ends); !status)
    co_return status.error();
  listed = co_await source.list_offsets(*cluster, *partitions, OffsetKind::log_end);
  if (const Status status = take_offsets(listed, ends.log_ends); !status) co_return status.error();
  co_return ends;
}

}  // namespace quokka::links
