#include "broker/link/promoter.h"

#include <utility>

#include "coord/causes/problem.h"
#include "coord/link/topic_selection.h"

namespace quokka::links {
namespace {

constexpr Duration kProofLifetime = Duration::seconds(60);
// An older promotion is not that of the command.
constexpr int64_t kRecentPromotionMs = 300'000;

Error unproven(const Error& cause) {
  return invalid_request(cause.message +
                         " `promote` needs the source to prove that nothing is missing. If the "
                         "source is lost, use `quokka link failover`.");
}

// The tool repeats the command after this error.
Error changed_meanwhile() {
  return {ErrorCode::REQUEST_TIMED_OUT, "The link has changed during the check"};
}

Status take_offsets(const ListedOffsets& listed, SourceOffsets& into) {
  for (const auto& [partition, offset] : listed) {
    if (!offset) return offset.error();
    into[partition] = *offset;
  }
  return {};
}

// A leader change in the source is over in a moment.
bool is_transient(ErrorCode code) {
  return code == ErrorCode::NOT_LEADER_OR_FOLLOWER || code == ErrorCode::FENCED_LEADER_EPOCH ||
         code == ErrorCode::UNKNOWN_LEADER_EPOCH || code == ErrorCode::OFFSET_NOT_AVAILABLE;
}

}  // namespace

void Promoter::run(const LinkCommand& command, Reported done) {
  const MonoTime now = control_.context().loop().now();
  std::erase_if(proofs_,
                [now](const auto& each) { return now - each.second->used_at > kProofLifetime; });
  std::shared_ptr<Proof> proof = command.is_executed ? proofs_[command.selected_topics] : nullptr;
  if (!proof || !command.is_repeated) proof = std::make_shared<Proof>();
  if (command.is_executed) proofs_[command.selected_topics] = proof;
  proof->used_at = now;
  const auto attempt = std::make_shared<Attempt>(Attempt{command, proof, std::move(done)});
  if (!select(attempt)) return;
  syncs_.topics([this, attempt](const Status& synced) {
    if (!select(attempt)) return;
    read_ends(attempt, [this, attempt, synced](const Status& read) {
      if (is_transient(read.code())) {
        attempt->report.waits_for = read.error().message;
        return attempt->done(attempt->report);
      }
      if (!read) return attempt->done(unproven(read.error()));
      // A topic or partition that could not be created would be missing.
      if (!synced && attempt->command.selected_topics.empty())
        return attempt->done(invalid_request(synced.error().message));
      control_.poll({}, [this, attempt] { judge(attempt); });
    });
  });
}

bool Promoter::select(const AttemptPtr& attempt) {
  attempt->link = control_.link();
  const auto selected = select_existing_mirrors(*attempt->link, attempt->command.selected_topics,
                                                *control_.context().view().get());
  if (!selected) {
    attempt->done(selected.error());
    return false;
  }
  attempt->report.selected_topics = *selected;
  attempt->topics.clear();
  for (const std::string& topic : *selected) {
    const MirrorState state = attempt->link->mirrors.at(topic).state;
    if (state < MirrorState::promoting) attempt->topics.push_back(topic);
    if (state < MirrorState::promoted) attempt->proof->topics.insert(topic);
  }
  const bool may_gain_topics =
      attempt->command.selected_topics.empty() && attempt->link->state <= LinkState::paused;
  if (!attempt->topics.empty() || may_gain_topics) return true;
  for (const std::string& topic : *selected)
    if (attempt->link->mirrors.at(topic).state == MirrorState::promoting)
      attempt->report.steps = {"Complete the promotion that has begun."};
  await_writable(attempt);
  return false;
}

void Promoter::read_ends(const AttemptPtr& attempt, Function<void(Status)> done) {
  std::vector<std::string> sources;
  for (const std::string& topic : attempt->topics)
    sources.push_back(attempt->link->mirrors.at(topic).source_topic);
  SourceClient& source = control_.source();
  source.describe_everywhere({sources}, [&source, attempt, done = std::move(done)](
                                            Result<SourceCluster> cluster) mutable {
    if (!cluster) return done(cluster.error());
    SourceEnds& ends = attempt->source;
    ends = {*std::move(cluster), {}, {}};
    auto partitions = source_partitions(*attempt->link, attempt->topics, ends.cluster);
    if (!partitions) return done(partitions.error());
    auto on_stable = [&source, attempt, all = *partitions,
                      done = std::move(done)](const ListedOffsets& stable) mutable {
      if (Status status = take_offsets(stable, attempt->source.stable_ends); !status)
        return done(std::move(status));
      source.list_offsets(attempt->source.cluster, all, OffsetKind::log_end,
                          [attempt, done = std::move(done)](const ListedOffsets& listed) mutable {
                            done(take_offsets(listed, attempt->source.log_ends));
                          });
    };
    source.list_offsets(ends.cluster, *partitions, OffsetKind::last_stable, std::move(on_stable));
  });
}

void Promoter::judge(const AttemptPtr& attempt) {
  Proof& proof = *attempt->proof;
  LinksReport& report = attempt->report;
  const Status quiet = check_source_is_quiet(attempt->source, proof.ends);
  const Result<std::string> missing =
      find_missing_records(*attempt->link, attempt->topics, attempt->source, control_.progress());
  if (!missing) return attempt->done(missing.error());
  if (attempt->command.selected_topics.empty())
    if (const Status complete = check_no_topic_is_missing(syncs_.clashes()); !complete)
      return attempt->done(complete.error());
  report.warnings = syncs_.warnings(attempt->topics);
  report.steps = {
      "Check that the source is no longer written to, and that the mirrors have all its records.",
      "Copy the configs and group offsets for the last time.",
      "Make these topics writable: " + list_text(attempt->topics) + "."};
  if (!attempt->command.is_executed) {
    if (!quiet) report.warnings.push_back(quiet.error().message);
    if (!missing->empty()) report.warnings.push_back(*missing);
    return attempt->done(report);
  }
  if (!quiet) return attempt->done(quiet.error());
  const MonoTime now = control_.context().loop().now();
  // A partition that is new to the proof must be quiet too.
  if (!proof.quiet_since || proof.ends != attempt->source.log_ends) {
    proof.ends = attempt->source.log_ends;
    proof.quiet_since = now;
    proof.has_copied_offsets = false;
  }
  report.waits_for = *missing;
  if (report.waits_for.empty() && now - proof.quiet_since.value_or(now) < kQuietPeriod)
    report.waits_for = "The source must stay unchanged for a few seconds.";
  if (!report.waits_for.empty()) return attempt->done(report);
  // The ends are read once more after the offsets, so that the promotion follows them closely.
  if (proof.has_copied_offsets) return begin(attempt);
  syncs_.last(attempt->topics, [attempt](const Status& status) {
    attempt->proof->has_copied_offsets = status.ok();
    attempt->report.waits_for = "The configs and group offsets are being copied." +
                                (status ? "" : " " + status.error().message);
    attempt->done(attempt->report);
  });
}

void Promoter::begin(const AttemptPtr& attempt) {
  attempt->proof->warnings = attempt->report.warnings;
  auto promote = [this, attempt](Link& link) -> Status {
    for (const std::string& topic : attempt->topics) {
      const auto found = link.mirrors.find(topic);
      const Mirror& proven = attempt->link->mirrors.at(topic);
      if (found == link.mirrors.end() || found->second.id != proven.id ||
          found->second.partition_count != proven.partition_count)
        return changed_meanwhile();
    }
    begin_promotion(link, attempt->topics, false, control_.progress(),
                    control_.context().loop().wall_now());
    if (!attempt->command.selected_topics.empty() || link.state > LinkState::paused) return {};
    link.state = LinkState::ended;
    const auto is_over = [](const auto& each) {
      return each.second.state >= MirrorState::promoting;
    };
    return std::ranges::all_of(link.mirrors, is_over) ? Status() : changed_meanwhile();
  };
  control_.change(std::move(promote), [this, attempt](const Status& status) {
    if (!status) return attempt->done(status.error());
    control_.poll({}, [this, attempt] { await_writable(attempt); });
  });
}

void Promoter::await_writable(const AttemptPtr& attempt) {
  control_.poll({}, [this, attempt] {
    LinksReport& report = attempt->report;
    attempt->link = control_.link();
    report.warnings = attempt->proof->warnings;
    report.waits_for = why_not_writable(*attempt->link, report.selected_topics, control_.progress(),
                                        *control_.context().view().get());
    if (!report.waits_for.empty()) return attempt->done(report);
    check_source_afterwards(attempt);
  });
}

// Nothing can keep a producer from writing to the source right after the proof.
void Promoter::check_source_afterwards(const AttemptPtr& attempt) {
  const int64_t now_ms = control_.context().loop().wall_now().ms;
  // An earlier command's topics may have been reversed since, and have grown for that reason.
  // A new controller takes the latest promotion for that of this command.
  int64_t latest_ms = now_ms - kRecentPromotionMs;
  std::vector<std::string> all, own, recent;
  for (const std::string& topic : attempt->report.selected_topics) {
    const auto found = attempt->link->mirrors.find(topic);
    if (found == attempt->link->mirrors.end()) continue;
    const Promotion& promotion = found->second.promotion;
    all.push_back(topic);
    if (!promotion.is_failover && attempt->proof->topics.contains(topic)) own.push_back(topic);
    if (promotion.is_failover || promotion.at_ms < latest_ms) continue;
    if (std::exchange(latest_ms, promotion.at_ms) < promotion.at_ms) recent.clear();
    recent.push_back(topic);
  }
  // A command that has found nothing to promote may have gone to the wrong cluster.
  attempt->topics.clear();
  std::ranges::set_union(own, recent, std::back_inserter(attempt->topics));
  if (attempt->topics.empty()) attempt->topics = all;
  if (attempt->topics.empty()) return attempt->done(attempt->report);
  read_ends(attempt, [attempt](const Status& read) {
    if (!read) {
      attempt->report.warnings.push_back(
          "The source could not be checked again after the promotion. " + read.error().message);
      return attempt->done(attempt->report);
    }
    const Status complete = check_nothing_followed(*attempt->link, attempt->topics,
                                                   attempt->source.log_ends, attempt->proof->ends);
    attempt->done(complete ? Result<LinksReport>(attempt->report) : complete.error());
  });
}

}  // namespace quokka::links
