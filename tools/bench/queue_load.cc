// Lets share consumers work off the backlog of one partition.
#include <algorithm>
#include <random>

#include "tools/bench/queue_consumer.h"
#include "tools/cli/options.h"
#include "tools/client/share_admin.h"

namespace quokka {
namespace queue_load_passes {
namespace {

constexpr Duration kTickInterval = Duration::millis(50);

// A fast broker delivers the backlog before the time is over, so the load makes several passes,
// each with a new group. The measurement runs only while all consumers of a pass are fetching.
class QueueLoad {
 public:
  explicit QueueLoad(const LoadSettings& settings)
      : run_(settings), admin_(settings.client, [](const std::string&) {}) {}

  Result<LoadResult> measure() {
    const LoadSettings& settings = run_.settings();
    const Result<TopicLeaders> leaders =
        find_leaders(settings.client, settings.topic, 0, settings.client.api_timeout);
    if (!leaders) return leaders.error();
    partition_ = leaders->partitions.front();
    backlog_ = partition_.end.value - partition_.first.value;
    if (leaders->partitions.size() > 1 || backlog_ == 0)
      return invalid_request("topic " + settings.topic + " must have one partition, with records");
    if (const Status begun = run_.begin(); !begun) return begun.error();
    if (const Status paused = run_.pause(); !paused) return paused.error();
    while (!is_over_)
      if (const Status passed = make_pass(); !passed) return passed.error();
    if (const Status resumed = run_.resume(); !resumed) return resumed.error();
    return run_.finish();
  }

 private:
  enum class Phase { lead_in, measuring, ending };

  Status make_pass() {
    QueuePass pass{"quokka-bench-" + std::to_string(std::random_device()()),
                   AcceptanceLedger(partition_.first)};
    pass.on_delivery = [this, &pass](int64_t records, size_t bytes, MonoTime began) {
      if (const Status status = on_delivery(pass, records, bytes, began); !status)
        run_.fail(status.error());
    };
    // This creates the group, and needs no group config that would have to be deleted again.
    const TopicPartition name{run_.settings().topic, partition_.index};
    Status status = admin_.persist([&] {
      return share_client::alter_offsets(admin_, pass.group, {{name, partition_.first}});
    });
    if (!status) return status;
    status = consume(pass);
    consumers_.clear();
    if (const Status deleted = share_client::delete_group(admin_, pass.group); !deleted)
      warn("share group " + pass.group +
           " is left and needs to be deleted: " + deleted.error().message);
    return status;
  }

  Status consume(QueuePass& pass) {
    const auto all = [this](auto condition) { return std::ranges::all_of(consumers_, condition); };
    if (Status connected = connect(pass); !connected) return connected;
    phase_ = Phase::lead_in;
    progressed_ = run_.loop().now();
    while (!all(&QueueConsumer::is_assigned))
      if (Status waited = wait("not all consumers got the partition"); !waited) return waited;
    for (const auto& consumer : consumers_) consumer->start_fetching();
    while (phase_ != Phase::ending)
      if (Status waited = wait("no further record was delivered"); !waited) return waited;
    while (!all(&QueueConsumer::has_left))
      if (Status waited = wait("not all consumers could close"); !waited) return waited;
    return pass.accepted.check_complete(Offset(partition_.first.value + pass.delivered));
  }

  Status connect(QueuePass& pass) {
    const auto coordinator = share_client::share_coordinator(admin_, pass.group);
    if (!coordinator) return coordinator.error();
    const Result<int16_t> version =
        (*coordinator)->version_of(ApiKey::SHARE_FETCH, 1, ShareFetchRequest::kVersionMax);
    if (!version) return version.error();
    for (int32_t i = 0; i < run_.settings().connections; ++i) {
      auto to_coordinator = run_.loop().connect((*coordinator)->address());
      if (!to_coordinator) return to_coordinator.error();
      auto to_leader = run_.loop().connect(partition_.leader);
      if (!to_leader) return to_leader.error();
      consumers_.push_back(std::make_unique<QueueConsumer>(
          run_, pass, *version, *std::move(to_coordinator), *std::move(to_leader)));
    }
    run_.note_response();
    return {};
  }

  // It counts deliveries, because the confirmation of an acceptance waits for the next records. The
  // limit on record locks keeps both counts together.
  Status on_delivery(QueuePass& pass, int64_t records, size_t bytes, MonoTime began) {
    const MonoTime now = progressed_ = run_.loop().now();
    if (phase_ == Phase::ending) return {};
    if (phase_ == Phase::lead_in) {
      // A small backlog must not be used up before all sessions are open.
      if (pass.sessions < run_.settings().connections && pass.delivered < backlog_ / 2) return {};
      phase_ = Phase::measuring;
      if (Status resumed = run_.resume(); !resumed) return resumed;
      if (pass.delivered < backlog_) return {};
      is_over_ = true;  // Further passes would measure nothing either.
    }
    run_.count_request();
    run_.count_records(records, bytes);
    run_.count_latency(now - began);
    is_over_ = is_over_ || run_.is_over(run_.loop().now());
    if (!is_over_ && pass.delivered < backlog_) return {};
    phase_ = Phase::ending;
    pass.is_ending = true;
    return run_.pause();
  }

  Status wait(const char* problem) {
    Status waited = run_.wait(next_tick_);
    const MonoTime now = run_.loop().now();
    if (!waited || now < next_tick_) return waited;
    next_tick_ = now + kTickInterval;
    for (const auto& consumer : consumers_) consumer->on_tick(now);
    if (now < progressed_ + run_.settings().client.api_timeout) return {};
    return Error{ErrorCode::REQUEST_TIMED_OUT,
                 std::string(problem) + " within default.api.timeout.ms"};
  }

  LoadRun run_;
  BlockingClient admin_;
  LedPartition partition_;
  int64_t backlog_ = 0;  // records
  std::vector<std::unique_ptr<QueueConsumer>> consumers_;
  Phase phase_ = Phase::lead_in;
  bool is_over_ = false;
  MonoTime next_tick_{}, progressed_{};
};

}  // namespace
}  // namespace queue_load_passes

Result<LoadResult> queue_load(const LoadSettings& settings) {
  return queue_load_passes::QueueLoad(settings).measure();
}

}  // namespace quokka
