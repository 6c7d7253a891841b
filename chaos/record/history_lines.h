// The lines of history.ndjson that every workload has (docs/reference/records.md). A workload adds
// its payload to `key` and `invoke`, and its result to `answer`.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include "chaos/record/field_reader.h"

namespace roulette::chaos::record {

// One line, without a line end.
[[nodiscard]] std::string history_line(std::string_view type,
                                       std::initializer_list<FieldList> parts);
[[nodiscard]] std::string_view history_type(FieldReader& line);
[[nodiscard]] std::int64_t history_time_us(FieldReader& line);  // of any type; 0 if it has none

// The type of the line that has workload::Client::identity(), and no time.
inline constexpr std::string_view kClientType = "client";

struct KeyLine {
  static constexpr std::string_view kType = "key";
  std::int64_t t_us = 0;
  std::string_view key = {};
  std::int64_t client = 0;         // -1: the open loop
  std::string_view replaces = {};  // the key that the client abandoned for this one
  void fields(FieldVisitor& field);
};

struct InvokeLine {
  static constexpr std::string_view kType = "invoke";
  std::uint64_t op = 0;
  std::int64_t t_us = 0, intended_us = 0;
  std::string_view key = {}, endpoint = {}, intent = {};
  std::uint64_t attempt = 0;
  void fields(FieldVisitor& field);
};

// Part of the payload of an operation that the workload sends itself, apart from the load.
struct RequestPurpose {
  std::string_view purpose = {};  // empty for the load
  void fields(FieldVisitor& field);
};

// The first part of an `answer` or a `no_answer`.
struct RequestEnd {
  std::uint64_t op = 0;
  std::int64_t t_us = 0;
  void fields(FieldVisitor& field);
};

struct AnswerLine {
  static constexpr std::string_view kType = "answer";
  std::int64_t status = 0;
  std::string_view id = {}, state = {}, problem = {};
  std::string_view outcome = {};  // "accepted", "refused" or "unknown"; empty in older records
  void fields(FieldVisitor& field);
};

struct NoAnswerLine {
  static constexpr std::string_view kType = "no_answer";
  std::string_view error = {};
  std::optional<bool> not_sent = {};  // read it through nothing_was_sent()
  void fields(FieldVisitor& field);
  [[nodiscard]] bool nothing_was_sent() const;
};

// Turns of the open loop that were sent late.
struct LateTurnsLine {
  static constexpr std::string_view kType = "behind";
  static constexpr std::string_view kInFlight = "in-flight", kGenerator = "generator";
  std::int64_t t_us = 0, longest_us = 0;
  std::uint64_t turns = 0;
  std::string_view cause = {};
  void fields(FieldVisitor& field);
};

// Turns of the open loop that were never sent.
struct SkippedLine {
  static constexpr std::string_view kType = "skipped";
  std::int64_t t_us = 0;
  std::uint64_t turns = 0;
  std::int64_t first_intended_us = 0, last_intended_us = 0;
  void fields(FieldVisitor& field);
};

struct HistoryEndLine {
  static constexpr std::string_view kType = "end";
  std::int64_t t_us = 0;
  std::uint64_t keys = 0, ops = 0;
  void fields(FieldVisitor& field);
};

}  // namespace roulette::chaos::record
