#include "broker/queues/delivery/share_state_load.h"

#include <algorithm>

#include "broker/fetch/fetch_reader.h"
#include "broker/queues/delivery/epoch_history.h"
#include "protocol/base/guard.h"
#include "protocol/base/log.h"
#include "protocol/base/untrusted_text.h"

namespace quokka {
namespace {

// One load. The callback of its current step owns it.
class StateLoader : public std::enable_shared_from_this<StateLoader> {
 public:
  StateLoader(Loop& loop, const SharePorts& ports, ShareStateLoad load, ShareStateLoaded done)
      : loop_(loop), ports_(ports), load_(std::move(load)), done_(std::move(done)) {}

  void start() { ports_.store.summarize(load_.key, then(&StateLoader::on_summary)); }

 private:
  // Returns a callback that continues with `step` on the loop, or ends the load after an error.
  template <class T>
  Function<void(Result<T>)> then(void (StateLoader::*step)(Result<T>)) {
    return [self = shared_from_this(), step](Result<T> result) {
      self->loop_.post([self, step, result = std::move(result)]() mutable {
        if (!result) return self->done_(result.error());
        ((*self).*step)(std::move(result));
      });
    };
  }

  // After a reset, the stored leader epoch can be the only evidence of a truncation, and a read
  // with our own epoch replaces it. The first read therefore uses the stored one.
  void on_summary(Result<ShareState> summary) {
    previous_leader_epoch_ = summary->leader_epoch;
    if (previous_leader_epoch_.value < 0 || previous_leader_epoch_ >= load_.leader_epoch)
      return take_over({});
    ports_.store.read(load_.key, previous_leader_epoch_, then(&StateLoader::on_previous_state));
  }

  void on_previous_state(Result<ShareState> state) {
    state_ = *std::move(state);
    const Result<Partition::OffsetView> offsets = load_.replica->offsets(LeaderEpoch(), true);
    if (!offsets) return done_(offsets.error());
    if (!rewind_if_truncated(*offsets)) take_over({});
  }

  void take_over(Status) {
    ports_.store.read(load_.key, load_.leader_epoch, then(&StateLoader::on_state));
  }

  void on_state(Result<ShareState> state) {
    state_ = *std::move(state);
    const Result<Partition::OffsetView> offsets = load_.replica->offsets(LeaderEpoch(), true);
    if (!offsets) return done_(offsets.error());
    if (state_.start_offset.value < 0) return choose_start(*offsets);
    if (rewind_if_truncated(*offsets)) return;
    if (intact_batches_.empty() || state_.state_epoch != rewound_epoch_) return finish();
    state_.batches = std::move(intact_batches_);
    ports_.store.write(load_.key, state_, then(&StateLoader::on_stored));
  }

  // Up to this offset, the log has the same records as that of the leader that used the state last.
  Offset end_of_previous_leader(const Partition::OffsetView& offsets) const {
    if (previous_leader_epoch_ >= offsets.leader_epoch) return offsets.log_end;
    const Result<EpochEnd> end =
        load_.replica->end_of_epoch(LeaderEpoch(), previous_leader_epoch_, true);
    return end && end->end_offset.value >= 0 ? end->end_offset : offsets.log_end;
  }

  // An unclean election or a power loss has truncated the log, so other records get the offsets
  // that the state counts as finished. Only a new state epoch can lower the start offset.
  bool rewind_if_truncated(const Partition::OffsetView& offsets) {
    if (!guard_on("Q12")) return false;
    if (previous_leader_epoch_.value < 0 && state_.epoch_history.empty()) return false;
    const Offset intact_end =
        std::min(end_of_previous_leader(offsets),
                 end_of_shared_history(state_.epoch_history, epochs_of(*load_.replica->log()),
                                       offsets.log_end));
    const Offset state_end =
        state_.batches.empty() ? state_.start_offset : state_.batches.back().last.next();
    if (state_end <= intact_end) return false;
    // Acknowledgements below `intact_end` stay valid. This also matters without a truncation: the
    // epochs of a new replica differ if compaction has removed all records of one epoch.
    for (StateBatch batch : state_.batches) {
      batch.last = std::min(batch.last, Offset(intact_end.value - 1));
      if (batch.first <= batch.last) intact_batches_.push_back(batch);
    }
    rewound_epoch_ = state_.state_epoch + 1;
    state_ = {rewound_epoch_, load_.leader_epoch, std::min(state_.start_offset, intact_end), 0, {}};
    log_warn(
        "The state of the share group {} does not match the log from offset {} of {} on. The log "
        "was truncated or compacted, or the group was reset beyond its end. The group continues at "
        "offset {}",
        escape_controls(load_.key.group), intact_end.value, load_.replica->name().str(),
        state_.start_offset.value);
    previous_leader_epoch_ = {};
    ports_.store.initialize(load_.key, state_.state_epoch, state_.start_offset,
                            then(&StateLoader::take_over));
    return true;
  }

  void choose_start(const Partition::OffsetView& offsets) {
    using Kind = GroupConfig::OffsetReset::Kind;
    const GroupConfig::OffsetReset reset = load_.config->share_auto_offset_reset;
    const Offset latest =
        load_.config->share_reads_committed ? offsets.last_stable_offset : offsets.high_watermark;
    if (reset.kind == Kind::latest) {
      skipped_ = latest - offsets.log_start;
      return store_start(latest);
    }
    if (reset.kind == Kind::earliest) return store_start(offsets.log_start);
    const int64_t timestamp = std::max<int64_t>(0, loop_.wall_now().ms - reset.duration_ms);
    ports_.reader.timestamps().search(
        loop_, {{load_.replica, LeaderEpoch(), true, timestamp}},
        [self = shared_from_this(), latest](TimestampMatches matches) {
          if (!matches[0])
            return self->done_(Error{ErrorCode::REQUEST_TIMED_OUT,
                                     "the search for share.auto.offset.reset timed out"});
          if (!*matches[0]) return self->done_(matches[0]->error());
          const std::optional<TimestampedOffset>& record = (*matches[0])->record;
          self->store_start(record ? std::min(record->offset, latest) : latest);
        });
  }

  void store_start(Offset start) {
    state_ = {state_.state_epoch, load_.leader_epoch, start, 0, {}};
    state_.epoch_history = epoch_history_of(epochs_of(*load_.replica->log()));
    if (!guard_on("Q13")) return finish();
    ports_.store.write(load_.key, state_, then(&StateLoader::on_stored));
  }
  void on_stored(Status) { finish(); }
  void finish() { done_(LoadedShareState{std::move(state_), skipped_}); }

  Loop& loop_;
  const SharePorts ports_;
  const ShareStateLoad load_;
  ShareStateLoaded done_;
  LeaderEpoch previous_leader_epoch_;
  ShareState state_;
  std::vector<StateBatch> intact_batches_;  // to be stored again in `rewound_epoch_`
  int32_t rewound_epoch_ = -1;
  int64_t skipped_ = 0;
};

}  // namespace

void load_share_state(Loop& loop, const SharePorts& ports, ShareStateLoad load,
                      ShareStateLoaded done) {
  std::make_shared<StateLoader>(loop, ports, std::move(load), std::move(done))->start();
}

}  // namespace quokka
