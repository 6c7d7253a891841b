// One operation of a workload, the generator that makes it and the client that sends it.
//
// Invariant: only the generator and the client interpret a payload or a result. The load (load.h)
// decides when and where an operation is sent, and copies both into history.ndjson.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/prng.h"
#include "chaos/record/flat_fields.h"
#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::workload {

// Named values of a record. The names that the load itself writes to that record are reserved.
using RecordFields = record::FlatFields;

struct Operation {
  std::string key;  // the idempotency key: the same for all attempts
  RecordFields payload;
  bool own_connection = false;  // a request for it must open a new connection
};

// What an answer means to the client. Unknown: the operation may have been carried out; ask again.
enum class ReplyOutcome : std::uint8_t { Accepted, Refused, Unknown };

inline constexpr int kTooManyRequests = 429;

struct Answer {
  ReplyOutcome outcome = ReplyOutcome::Unknown;
  int status = 0;         // HTTP
  std::string id, state;  // assigned by the service; may be empty
  std::string problem;    // the service's error text
  RecordFields result;
  Duration retry_after = {};  // the load does not retry the operation sooner
};

class Generator {
 public:
  virtual ~Generator() = default;
  // The payload of operation `number`, counted from 1. All randomness comes from `prng`.
  [[nodiscard]] virtual RecordFields next(std::uint64_t number, experiment::Prng& prng) = 0;
  // The payload of an operation that replaces an unanswered or overtaken one, under a new key.
  [[nodiscard]] virtual RecordFields repeated(std::uint64_t number,
                                              const RecordFields& payload) = 0;
  // A different payload, which the service must refuse under the key of `payload`.
  [[nodiscard]] virtual RecordFields conflicting(const RecordFields& payload) = 0;
  // Whether the service may have given this negative answer only because a later operation reached
  // it first. The operation is then replaced instead of retried.
  [[nodiscard]] virtual bool is_overtaken(const RecordFields& /*payload*/,
                                          const Answer& /*answer*/) const {
    return false;
  }
  // Texts that only this operation has, besides its key. Taps follow it by them.
  [[nodiscard]] virtual std::vector<std::string> marks(const RecordFields& /*payload*/) const {
    return {};
  }
  // The states that an accepted operation passes, in order. They have static storage.
  [[nodiscard]] virtual std::span<const std::string_view> states() const { return {}; }
};

// Each call sends one request, and `done` is called once, from the loop.
class Client {
 public:
  using Answered = std::function<void(const Result<Answer>&)>;  // an error: no answer came
  virtual ~Client() = default;
  // Names of the endpoints, each of which serves all operations. At least one.
  [[nodiscard]] virtual const std::vector<std::string>& endpoints() const = 0;
  // The `client` record of the history, where requests are signed; otherwise empty.
  [[nodiscard]] virtual RecordFields identity() const { return {}; }
  virtual void submit(std::size_t endpoint, const Operation& operation, Answered done) = 0;
  // False if submit() would not send this operation again, because that might carry it out twice.
  [[nodiscard]] virtual bool may_retry(const std::string& /*key*/) const { return true; }
  // Asks for the state of an operation by its id or, while `id` is empty, by its key.
  virtual void query(std::size_t endpoint, const std::string& key, const std::string& id,
                     Answered done) = 0;
};

// For operations that a workload sends itself, outside the load's schedule and counts. They are in
// the history like any other, and the load never retries them.
class ExtraOperations {
 public:
  // An operation without a key is new. Returns the key, with which it can be sent again. Once the
  // history is closed, nothing is sent and `done` is not called.
  virtual std::string send_once(std::size_t endpoint, Operation operation,
                                Client::Answered done) = 0;

 protected:
  ~ExtraOperations() = default;
};

}  // namespace roulette::chaos::workload
