// Result<T>: a value, or an Error that says what went wrong, where, and how to mend it.
//
// For what can go wrong in operation (full disk, refused connection, bad file). Expected outcomes
// of a protocol are variants of their own; our own bugs are ROULETTE_ASSERT.
#pragma once

#include <new>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "common/base/assert.h"

namespace roulette {

// The kinds map to the exit codes of the programs (see exit_code()).
enum class ErrorKind {
  Usage,      // the user's file or flags: 64
  Preflight,  // binary, port, folder, etcd or node missing: 2
  Io,         // disk or descriptor
  Network,    // a peer or a socket
  Corrupt,    // stored or received bytes that do not parse or do not verify
  Refused,    // a rule said no
  Internal,   // our own bug or a broken environment: 70
};

// Where a connection failed, for the callers that need to know.
enum class NetworkCause : unsigned char {
  Other,
  Connect,   // no connection was established
  Transfer,  // reading or writing failed on an established connection
  NoGrpc,    // the peer accepts connections and serves no gRPC, or died just then
};

struct Error {
  ErrorKind kind = ErrorKind::Internal;
  std::string message;
  bool not_sent = false;  // the server has certainly not begun with the request
  NetworkCause cause = NetworkCause::Other;

  // The same error with "context: " before its message, and without `not_sent` and `cause`.
  [[nodiscard]] Error with_context(const std::string& context) const {
    return Error{kind, context + ": " + message};
  }
  // The same error with `remark` after its message.
  [[nodiscard]] Error with_remark(const std::string& remark) const {
    return Error{kind, message + remark, not_sent, cause};
  }
};

// The error of a request of which no byte has left, or which its server declined to begin.
[[nodiscard]] Error not_sent_error(const std::string& why,
                                   NetworkCause cause = NetworkCause::Other);

// 64 for Usage, 2 for Preflight, 70 for everything else.
[[nodiscard]] int exit_code(ErrorKind kind) noexcept;

// Not a std::variant: there are hundreds of these types, and a variant is slow to compile.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : ok_(true), value_(std::move(value)) {}       // NOLINT: implicit on purpose
  Result(Error error) : ok_(false), error_(std::move(error)) {}  // NOLINT
  Result(const Result& other) requires std::is_copy_constructible_v<T> : ok_(other.ok_) {
    if (ok_)
      ::new (static_cast<void*>(&value_)) T(other.value_);
    else
      ::new (static_cast<void*>(&error_)) Error(other.error_);
  }
  Result(Result&& other) noexcept { take(other); }
  Result& operator=(Result other) noexcept {
    destroy();
    take(other);
    return *this;
  }
  ~Result() { destroy(); }

  [[nodiscard]] bool ok() const noexcept { return ok_; }
  explicit operator bool() const noexcept { return ok(); }
  [[nodiscard]] T& value() & {
    ROULETTE_ASSERT(ok());
    return value_;
  }
  [[nodiscard]] const T& value() const& {
    ROULETTE_ASSERT(ok());
    return value_;
  }
  [[nodiscard]] T&& value() && {
    ROULETTE_ASSERT(ok());
    return std::move(value_);
  }
  [[nodiscard]] const Error& error() const {
    ROULETTE_ASSERT(!ok());
    return error_;
  }
  T& operator*() & { return value(); }
  const T& operator*() const& { return value(); }
  T* operator->() { return &value(); }
  const T* operator->() const { return &value(); }

 private:
  void take(Result& other) noexcept {
    ok_ = other.ok_;
    if (ok_)
      ::new (static_cast<void*>(&value_)) T(std::move(other.value_));
    else
      ::new (static_cast<void*>(&error_)) Error(std::move(other.error_));
  }
  void destroy() noexcept {
    if (ok_)
      value_.~T();
    else
      error_.~Error();
  }

  bool ok_;
  union {
    T value_;
    Error error_;
  };
};

template <>
class [[nodiscard]] Result<void> {
 public:
  Result() = default;
  Result(Error error) : error_(std::move(error)) {}  // NOLINT: implicit on purpose

  [[nodiscard]] bool ok() const noexcept { return !error_.has_value(); }
  explicit operator bool() const noexcept { return ok(); }
  [[nodiscard]] const Error& error() const {
    ROULETTE_ASSERT(!ok());
    return *error_;
  }

 private:
  std::optional<Error> error_;
};

using Status = Result<void>;

}  // namespace roulette
