// A vector whose copies share their unchanged elements.
#pragma once

#include <boost/iterator/iterator_facade.hpp>
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <utility>
#include <vector>

namespace quokka {

// Stores its elements in small chunks. A copy shares all chunks, and a change copies only the chunk
// that it affects. As with std::vector, several threads may read and copy one object, while a
// change needs exclusive access to it.
template <class T>
class SharedVector {
 public:
  class Iterator
      : public boost::iterator_facade<Iterator, const T, std::random_access_iterator_tag> {
   public:
    Iterator() = default;
    Iterator(const SharedVector* vector, size_t index) : vector_(vector), index_(index) {}

   private:
    friend class boost::iterator_core_access;

    const T& dereference() const { return (*vector_)[index_]; }
    bool equal(const Iterator& other) const { return index_ == other.index_; }
    void increment() { ++index_; }
    void decrement() { --index_; }
    void advance(std::ptrdiff_t by) { index_ += static_cast<size_t>(by); }
    std::ptrdiff_t distance_to(const Iterator& other) const {
      return static_cast<std::ptrdiff_t>(other.index_ - index_);
    }

    const SharedVector* vector_ = nullptr;
    size_t index_ = 0;
  };

  SharedVector() = default;
  SharedVector(std::initializer_list<T> elements) {
    for (const T& each : elements) push_back(each);
  }
  SharedVector(std::vector<T> elements) {  // NOLINT(google-explicit-constructor)
    for (T& each : elements) push_back(std::move(each));
  }

  bool empty() const { return chunks_.empty(); }
  size_t size() const {
    return empty() ? 0 : (chunks_.size() - 1) * kChunkSize + chunks_.back()->size();
  }
  const T& operator[](size_t index) const {
    return (*chunks_[index / kChunkSize])[index % kChunkSize];
  }
  const T& back() const { return chunks_.back()->back(); }
  Iterator begin() const { return {this, 0}; }
  Iterator end() const { return {this, size()}; }

  void push_back(T element) {
    if (empty() || chunks_.back()->size() == kChunkSize) {
      chunks_.push_back(std::make_shared<Chunk>());
      if (chunks_.size() > 1) chunks_.back()->reserve(kChunkSize);
    }
    own(chunks_.back()).push_back(std::move(element));
  }
  // The reference is valid until this vector is copied or grows.
  T& edit(size_t index) { return own(chunks_[index / kChunkSize])[index % kChunkSize]; }

 private:
  using Chunk = std::vector<T>;
  static constexpr size_t kChunkSize = 8;

  static Chunk& own(std::shared_ptr<Chunk>& chunk) {
    if (chunk.use_count() > 1) chunk = std::make_shared<Chunk>(*chunk);
    return *chunk;
  }

  std::vector<std::shared_ptr<Chunk>> chunks_;  // all but the last are full, and none is empty
};

}  // namespace quokka
