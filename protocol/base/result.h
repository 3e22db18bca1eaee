// A value or an error: how functions report operating errors. Programmer errors assert (check.h).
#pragma once

#include <new>
#include <string>
#include <type_traits>
#include <utility>

#include "protocol/base/check.h"
#include "protocol/base/error_code.h"

namespace quokka {

// Why a client and a server that can reach each other have failed to authenticate. The error code
// cannot say this, because it is NETWORK_EXCEPTION whenever a retry may succeed.
enum class AuthenticationFailure : uint8_t {
  none,
  no_credential,  // the client has no valid token or ticket to present
  rejected,       // one side does not accept the other's credential
  expired_server_certificate,
};

// What went wrong: the code that goes to a peer and a sentence for a person (what happened, to which topic, partition,
// client or file, and what to do).
struct [[nodiscard]] Error {
  ErrorCode code = ErrorCode::UNKNOWN_SERVER_ERROR;
  std::string message;
  AuthenticationFailure authentication = AuthenticationFailure::none;
};

inline bool is_authentication_error(const Error& error) { return error.authentication != AuthenticationFailure::none; }

// For settings, options and arguments that people gave.
inline Error invalid_config(std::string message) { return {ErrorCode::INVALID_CONFIG, std::move(message)}; }
inline Error invalid_request(std::string message) { return {ErrorCode::INVALID_REQUEST, std::move(message)}; }

[[noreturn]] void fail_without_value(const Error& error);

// The state is a union because the build instantiates hundreds of these types, and std::variant
// takes several times as long to compile.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}       // NOLINT: implicit by design
  Result(Error error) : error_(std::move(error)), ok_(false) {}  // NOLINT: implicit by design

  Result(const Result& other) requires std::is_copy_constructible_v<T> : ok_(other.ok_) {
    if (ok_) {
      new (&value_) T(other.value_);
    } else {
      new (&error_) Error(other.error_);
    }
  }
  Result(Result&& other) noexcept { move_from(other); }
  // The argument is a value, so that it can be made from this result or a part of it.
  Result& operator=(Result other) noexcept {
    destroy();
    move_from(other);
    return *this;
  }
  ~Result() { destroy(); }

  bool ok() const { return ok_; }
  explicit operator bool() const { return ok(); }

  T& value() & {
    if (!ok()) [[unlikely]]
      fail_without_value(error_);
    return value_;
  }
  const T& value() const& {
    if (!ok()) [[unlikely]]
      fail_without_value(error_);
    return value_;
  }
  T&& value() && { return std::move(value()); }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T&& operator*() && { return std::move(*this).value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

  const Error& error() const { QUOKKA_CHECK(!ok(), "no error in this result"); return error_; }
  ErrorCode code() const { return ok() ? ErrorCode::NONE : error().code; }

 private:
  void move_from(Result& other) noexcept {
    ok_ = other.ok_;
    if (ok_) {
      new (&value_) T(std::move(other.value_));
    } else {
      new (&error_) Error(std::move(other.error_));
    }
  }
  void destroy() noexcept {
    if (ok_) {
      value_.~T();
    } else {
      error_.~Error();
    }
  }

  union {
    T value_;
    Error error_;
  };
  bool ok_;
};

template <>
class [[nodiscard]] Result<void> {
 public:
  Result() = default;
  Result(Error error) : error_(std::move(error)), ok_(false) {}  // NOLINT: implicit by design

  bool ok() const { return ok_; }
  explicit operator bool() const { return ok_; }
  const Error& error() const { QUOKKA_CHECK(!ok_, "no error in this result"); return error_; }
  ErrorCode code() const { return ok_ ? ErrorCode::NONE : error_.code; }

 private:
  Error error_;
  bool ok_ = true;
};

using Status = Result<void>;

}  // namespace quokka
