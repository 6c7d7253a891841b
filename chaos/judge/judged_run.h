// A verdict with the records that it rests on, and the details that reports and programmes show.
//
// Invariant: the records are those that the checkers saw. No result depends on a detail.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/judge/latency.h"
#include "chaos/judge/outages.h"
#include "common/base/bytes.h"

namespace roulette::chaos::judge {

// Hands out rows one at a time. It reads the records, so it must not outlive its JudgedRun.
template <class Row>
using Rows = std::function<void(const std::function<void(const Row&)>& take)>;

// What one process did, and when it was down.
struct Lane {
  struct Step {
    std::int64_t t_us = 0;
    std::size_t kind = 0;  // index into Details::steps
    At at;
  };
  struct Away {
    Interval time;
    std::string why;
    At at;
  };
  std::string process, role;
  Rows<Step> steps = {};  // may be unset
  std::vector<Away> away = {};
};

// An operation whose first request told the client nothing.
struct UnknownOutcome {
  std::string key, endpoint;
  std::int64_t asked_us = 0;
  At at;
  std::optional<int> status;
  std::optional<std::int64_t> resolved_us = {};  // the rest is of the answer that resolved it
  At resolved_at = {};
  std::string resolved_by = {}, state = {}, result = {};
};

struct Details {
  std::vector<std::string> steps;  // their names; of several in one moment, the later is shown
  std::vector<Lane> lanes;
  std::vector<std::pair<std::int64_t, int>> members_up;  // from each time on
  std::vector<Wait> waits;     // of each operation, as a report's charts show them
  PhaseSamples latencies;      // what the verdict's quantiles are made of
  std::vector<Sample> prompt;  // 1 for an operation that was accepted within a second, else 0
  std::vector<UnknownOutcome> unknown;
  Rows<std::vector<std::string>> requests;  // a table, if set; the first row has its headings
  std::vector<ServiceOutage> service_outages;
  std::map<std::string, Recoveries> outages;       // what a recovery objective is compared with
  Bytes public_key;                                // that verifies Labels::signature_file
};

struct JudgedRun {
  Verdict verdict;
  std::shared_ptr<const RunRecords> records;
  std::function<Details()> details;
};

}  // namespace roulette::chaos::judge
