#include "broker/net/request_budget.h"

#include <algorithm>
#include <iterator>

namespace quokka {

int64_t RequestBudget::reserved(size_t share) const {
  int64_t sum = 0;
  reserves_.for_each([&](const auto& reserve) { sum += reserve[share]; });
  return sum;
}

bool RequestBudget::take_from_reserve(Lease& lease, int64_t bytes) {
  std::atomic<int64_t>& reserve = reserves_.local()[lease.share_];
  for (int64_t left = reserve; left >= bytes && !is_tight_;) {
    if (!reserve.compare_exchange_weak(left, left - bytes)) continue;
    lease.bytes_ += bytes;
    return true;
  }
  return false;
}

// The flag is read after the addition, and adjust_reserves() sets it before it empties the reserves. So one of the two sees these bytes.
bool RequestBudget::add_to_reserve(size_t share, int64_t& bytes) {
  if (is_tight_) return false;
  std::atomic<int64_t>& reserve = reserves_.local()[share];
  if ((reserve += bytes) <= 2 * refill_bytes_ && !is_tight_) return true;
  bytes = reserve.exchange(0);
  return false;
}

void RequestBudget::adjust_reserves(size_t index, int64_t bytes) {
  if (is_tight_) return;
  Share& share = shares_[index];
  if (share.used + bytes + refill_bytes_ < share.bytes_max / 2) {
    std::atomic<int64_t>& reserve = reserves_.local()[index];
    if (reserve >= refill_bytes_) return;
    share.used += refill_bytes_;
    reserve += refill_bytes_;
    return;
  }
  is_tight_ = true;
  std::array<int64_t, 2> dissolved{};
  reserves_.for_each([&](auto& reserve) {
    for (size_t i = 0; i < dissolved.size(); ++i) dissolved[i] += reserve[i].exchange(0);
  });
  for (size_t i = 0; i < dissolved.size(); ++i) shares_[i].used -= dissolved[i];
}

int64_t RequestBudget::used() const {
  MutexLock lock(mutex_);
  return shares_[0].used + shares_[1].used - reserved(0) - reserved(1);
}

int64_t RequestBudget::available() const {
  MutexLock lock(mutex_);
  return std::max<int64_t>(0, shares_[0].bytes_max - shares_[0].used + reserved(0));
}

bool RequestBudget::exhausted() const {
  if (!is_tight_) return false;
  MutexLock lock(mutex_);
  return is_exhausted();
}

bool RequestBudget::take(Lease& lease, int64_t bytes, Task wake) {
  if (take_from_reserve(lease, bytes)) return true;
  MutexLock lock(mutex_);
  adjust_reserves(lease.share_, bytes);
  Share& share = shares_[lease.share_];
  if (share.used + bytes > share.bytes_max && !lease.overdrawn_) {
    if (overdraft_taken_) {
      waiting_.push_back(std::move(wake));
      return false;
    }
    overdraft_taken_ = lease.overdrawn_ = true;
  }
  share.used += bytes;
  lease.bytes_ += bytes;
  return true;
}

void RequestBudget::force(Lease& lease, int64_t bytes) {
  if (take_from_reserve(lease, bytes)) return;
  MutexLock lock(mutex_);
  adjust_reserves(lease.share_, bytes);
  shares_[lease.share_].used += bytes;
  lease.bytes_ += bytes;
}

bool RequestBudget::wait(Task wake) {
  MutexLock lock(mutex_);
  if (!is_exhausted()) return false;
  waiting_.push_back(std::move(wake));
  return true;
}

std::vector<Task> RequestBudget::take_waiting() {
  std::vector<Task> all(std::move_iterator(waiting_.begin()), std::move_iterator(waiting_.end()));
  waiting_.clear();
  return all;
}

void RequestBudget::nudge() {
  std::vector<Task> woken;
  {
    MutexLock lock(mutex_);
    if (!is_exhausted() || !overdraft_taken_) woken = take_waiting();
  }
  for (Task& wake : woken) wake();
}

void RequestBudget::give_back(size_t index, int64_t bytes, bool overdrawn) {
  if (!overdrawn && add_to_reserve(index, bytes)) return;
  std::vector<Task> woken;
  {
    MutexLock lock(mutex_);
    Share& share = shares_[index];
    share.used -= bytes;
    if (overdrawn) overdraft_taken_ = false;
    // All when there is much room; at the limit one, or every frame that ends would wake every connection.
    if (share.used < share.bytes_max - share.bytes_max / 4) {
      woken = take_waiting();
    } else if (!waiting_.empty()) {
      woken.push_back(std::move(waiting_.front()));
      waiting_.pop_front();
    }
    const auto is_ample = [](const Share& each) { return each.used < each.bytes_max / 4; };
    if (is_tight_ && waiting_.empty() && std::ranges::all_of(shares_, is_ample)) is_tight_ = false;
  }
  for (Task& wake : woken) wake();
}

bool RequestBudget::set_beyond_frame(Lease& lease, int64_t bytes) {
  const int64_t more = bytes - lease.beyond_frame_;
  if (more <= 0) {
    lease.bytes_ += more;
    lease.beyond_frame_ = bytes;
    give_back(lease.share_, -more, false);
    return true;
  }
  if (take_from_reserve(lease, more)) {
    lease.beyond_frame_ = bytes;
    return true;
  }
  MutexLock lock(mutex_);
  adjust_reserves(lease.share_, more);
  Share& share = shares_[lease.share_];
  if (bytes > kAlwaysGiven && share.used + more > share.bytes_max) return false;
  share.used += more;
  lease.bytes_ += more;
  lease.beyond_frame_ = bytes;
  return true;
}

bool RequestBudget::Lease::set_beyond_frame(int64_t bytes) { return !budget_ || budget_->set_beyond_frame(*this, bytes); }

RequestBudget::Lease::~Lease() {
  if (budget_ && bytes_ > 0) budget_->give_back(share_, bytes_, overdrawn_);
}

RequestBudget::Lease& RequestBudget::Lease::operator=(Lease&& other) noexcept {
  if (budget_ && bytes_ > 0) budget_->give_back(share_, bytes_, overdrawn_);
  budget_ = std::move(other.budget_);
  share_ = other.share_;
  bytes_ = other.bytes_;
  overdrawn_ = other.overdrawn_;
  beyond_frame_ = other.beyond_frame_;
  return *this;
}

}  // namespace quokka
