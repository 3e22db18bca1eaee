// Memory for decompression, lent to whoever validates or converts a batch: as many pieces as there are loops at work at once.
#pragma once

#include <memory>
#include <vector>

#include "protocol/base/mutex.h"
#include "protocol/base/per_loop.h"
#include "protocol/records/compression.h"

namespace quokka {

class ScratchPool {
 public:
  // Of one batch. Set before the first call.
  const DecompressionLimits& limits() const { return limits_; }
  void set_limits(const DecompressionLimits& limits) { limits_ = limits; }

  // Goes back when destroyed.
  class Loan {
   public:
    Loan(ScratchPool& pool, std::unique_ptr<DecompressionScratch> scratch) : pool_(pool), scratch_(std::move(scratch)) {}
    ~Loan() { pool_.give_back(std::move(scratch_)); }
    Loan(const Loan&) = delete;
    Loan& operator=(const Loan&) = delete;
    DecompressionScratch& operator*() { return *scratch_; }

   private:
    ScratchPool& pool_;
    std::unique_ptr<DecompressionScratch> scratch_;
  };

  // Any thread.
  Loan lend() {
    std::unique_ptr<DecompressionScratch> scratch;
    {
      Unused& unused = unused_.local();
      MutexLock lock(unused.mutex);
      if (!unused.pieces.empty()) {
        scratch = std::move(unused.pieces.back());
        unused.pieces.pop_back();
      }
    }
    if (!scratch) scratch = std::make_unique<DecompressionScratch>();
    return Loan(*this, std::move(scratch));
  }

 private:
  struct Unused {
    Mutex mutex;
    std::vector<std::unique_ptr<DecompressionScratch>> pieces GUARDED_BY(mutex);
  };

  void give_back(std::unique_ptr<DecompressionScratch> scratch) {
    Unused& unused = unused_.local();
    MutexLock lock(unused.mutex);
    unused.pieces.push_back(std::move(scratch));
  }

  DecompressionLimits limits_;
  PerLoop<Unused> unused_;
};

}  // namespace quokka
