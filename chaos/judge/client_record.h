// The client's record (history.ndjson), whatever the workload: keys, requests and their outcomes.
//
// Invariant: the record counts only when it is finished: every request has an outcome (an answer,
// or that none came), and the last line says how many keys and requests there were. A workload
// reads its own payloads and results.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "chaos/base/scratch/index.h"
#include "chaos/judge/run_records.h"

namespace roulette::chaos::judge {

struct ClientRequest {  // an invoke, then an answer or a no_answer
  At at;
  std::uint64_t op = 0;
  std::int64_t invoked_us = 0, intended_us = 0;
  scratch::Text key, coordinator, intent;
  bool answered = false, unanswered = false;
  bool not_sent = false;  // no byte of it left, so it says nothing about the other side
  At answer_at;
  std::int64_t answered_us = 0;  // of the answer or the no_answer
  int status = 0;
  scratch::Text id, state, problem;
  scratch::Text error;  // why no answer came
  scratch::Text
      outcome;  // how the client understood the answer; empty where the record does not say
  [[nodiscard]] bool get() const { return intent == "poll" || intent == "resolve"; }
  [[nodiscard]] bool conflict() const { return intent == "conflict"; }
  [[nodiscard]] bool ok() const { return answered && status >= 200 && status < 300; }
  [[nodiscard]] bool client_error() const { return status >= 400 && status < 500 && status != 429; }
};

// A hook refuses a line with Fields::fail(), and then keeps nothing of it.
class ClientReader {
 public:
  virtual ~ClientReader() = default;
  // Returns the index of the source.
  std::uint16_t read(const std::string& run_dir, RunRecords& records);

 private:
  virtual void take_key(Fields& fields, const std::string& key) = 0;
  virtual void take_request(Fields& fields, const ClientRequest& sent) = 0;
  // `number` counts the requests that were kept, from 0.
  [[nodiscard]] virtual ClientRequest& request(std::size_t number) = 0;
  virtual void take_result(Fields& fields, std::size_t number) = 0;
  // False: the workload does not know a line of this type either.
  virtual bool take_other(Fields& fields, const std::string& type) = 0;
  virtual void report_missing(Source& /*source*/) const {}

  void take(Fields& fields);
  void take_new_key(Fields& fields);
  void take_invoke(Fields& fields);
  void take_outcome(Fields& fields, bool answered);
  void take_end(Fields& fields);

  bool ended_ = false;
  scratch::Set<scratch::Text> known_keys_;
  scratch::Index<std::uint64_t, std::size_t> numbers_;  // by `op`
};

}  // namespace roulette::chaos::judge
