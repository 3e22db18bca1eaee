#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

#include "broker/net/event_loop.h"
#include "protocol/base/crash_report.h"
#include "protocol/base/mutex.h"

namespace quokka {

struct ThreadPool::Core {
  void work(const std::string& thread_name) {
    const SignalStack signal_stack;
    pthread_setname_np(pthread_self(), thread_name.substr(0, 15).c_str());
    std::unique_lock lock(mutex);
    while (true) {
      filled.wait(lock, [this] { return stopped || surplus > 0 || !queue.empty(); });
      if (stopped) return;
      if (surplus > 0) {
        --surplus;
        filled.notify_one();  // whoever woke this thread has work
        return leave(lock);
      }
      Task task = std::move(queue.front());
      queue.pop_front();
      room.notify_one();
      lock.unlock();
      task();
      task = Task();
      lock.lock();
    }
  }

  // A thread cannot join itself, so it joins the one that left before it. stop() joins the last.
  void leave(std::unique_lock<Mutex>& lock) {
    const auto self =
        std::find_if(threads.begin(), threads.end(), [](const std::thread& each) { return each.get_id() == std::this_thread::get_id(); });
    std::thread before = std::exchange(left_last, std::move(*self));
    threads.erase(self);
    lock.unlock();
    if (before.joinable()) before.join();
  }

  bool is_own_thread() const {
    for (const std::thread& thread : threads)
      if (thread.get_id() == std::this_thread::get_id()) return true;
    return false;
  }

  size_t queue_max = 0;
  mutable Mutex mutex;
  std::condition_variable_any filled;
  std::condition_variable_any room;
  std::deque<Task> queue;
  bool stopped = false;
  std::string name;
  int wanted = 0;
  int surplus = 0;  // threads that are to leave
  int started = 0;
  std::vector<std::thread> threads;
  std::thread left_last;
};

ThreadPool::ThreadPool(int threads, size_t queue_max, const std::string& name) : core_(std::make_unique<Core>()) {
  core_->queue_max = queue_max;
  core_->name = name;
  resize(threads);
}

void ThreadPool::resize(int threads) {
  MutexLock lock(core_->mutex);  // the threads vector is complete before any of them looks at it
  if (core_->stopped) return;
  for (; core_->wanted > threads; --core_->wanted) ++core_->surplus;
  for (; core_->wanted < threads; ++core_->wanted) {
    if (core_->surplus > 0) {
      --core_->surplus;
      continue;
    }
    core_->threads.emplace_back([core = core_.get(), named = core_->name + "-" + std::to_string(core_->started++)] { core->work(named); });
  }
  core_->filled.notify_all();
}

ThreadPool::~ThreadPool() { stop(); }

void ThreadPool::run(Task work) {
  std::unique_lock lock(core_->mutex);
  // A thread of the pool that waited for room in its own queue could wait for ever.
  if (core_->queue.size() >= core_->queue_max && !core_->is_own_thread())
    core_->room.wait(lock, [this] { return core_->stopped || core_->queue.size() < core_->queue_max; });
  if (core_->stopped) {
    lock.unlock();  // `work` is destroyed outside the lock
    return;
  }
  core_->queue.push_back(std::move(work));
  core_->filled.notify_one();
}

void ThreadPool::stop() {
  std::deque<Task> unrun;
  std::vector<std::thread> threads;
  {
    MutexLock lock(core_->mutex);
    core_->stopped = true;
    unrun.swap(core_->queue);
    threads.swap(core_->threads);
    threads.push_back(std::move(core_->left_last));
  }
  core_->filled.notify_all();
  core_->room.notify_all();
  unrun.clear();
  for (std::thread& thread : threads)
    if (thread.joinable()) thread.join();
}

size_t ThreadPool::queued() const {
  MutexLock lock(core_->mutex);
  return core_->queue.size();
}

}  // namespace quokka
