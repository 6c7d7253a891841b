// See client_record.h.
#include "chaos/judge/client_record.h"

#include "chaos/judge/record_reader.h"
#include "chaos/record/history_lines.h"

namespace roulette::chaos::judge {

std::uint16_t ClientReader::read(const std::string& run_dir, RunRecords& records) {
  const std::uint16_t index =
      read_records(run_dir, record::kHistoryRecord.path, record::kHistoryRecord.format, records,
                   [this](Fields& fields) { take(fields); });
  Source& source = records.sources[index];
  if (!source.complete()) return index;
  if (!ended_) note_defect(source, 0, "the client never ended its record");
  report_missing(source);
  // An outcome that was lost here could have been any.
  for (std::size_t number = 0; number < numbers_.size(); ++number) {
    const ClientRequest& open = request(number);
    if (open.answered || open.unanswered) continue;
    note_defect(source, open.at.line,
                "op " + std::to_string(open.op) + " has neither an answer nor a no_answer");
  }
  return index;
}

void ClientReader::take(Fields& fields) {
  const std::string type(record::history_type(fields));
  if (!fields.good()) return;
  if (ended_) return fields.fail("a line after the end of the record");
  if (type == record::HistoryEndLine::kType) return take_end(fields);
  if (type == record::KeyLine::kType) return take_new_key(fields);
  if (type == record::InvokeLine::kType) return take_invoke(fields);
  if (type == record::AnswerLine::kType) return take_outcome(fields, true);
  if (type == record::NoAnswerLine::kType) return take_outcome(fields, false);
  if (!take_other(fields, type)) fields.fail("unknown type '" + type + "'");
}

void ClientReader::take_new_key(Fields& fields) {
  record::KeyLine line;
  fields.read_only(line, line.key);
  const std::string key(line.key);
  if (!fields.good()) return;
  if (known_keys_.contains(key)) return fields.fail("key " + key + " was made before");
  take_key(fields, key);
  if (fields.good()) known_keys_.insert(key);
}

void ClientReader::take_invoke(Fields& fields) {
  const auto line = fields.read<record::InvokeLine>();
  if (!fields.good()) return;
  ClientRequest sent;
  sent.at = fields.at();
  sent.op = line.op;
  sent.invoked_us = line.t_us;
  sent.intended_us = line.intended_us;
  sent.key = scratch::Text(line.key);
  sent.coordinator = scratch::Text(line.endpoint);
  sent.intent = scratch::Text(line.intent);
  static const std::set<std::string> kIntents{"new",      "retry", "duplicate",
                                              "conflict", "poll",  "resolve"};
  if (!kIntents.contains(sent.intent))
    return fields.fail("unknown intent '" + sent.intent.str() + "'");
  if (!known_keys_.contains(sent.key))
    return fields.fail("key " + sent.key.str() + " was sent before it was stored");
  if (numbers_.contains(sent.op))
    return fields.fail("op " + std::to_string(sent.op) + " was invoked before");
  take_request(fields, sent);
  if (fields.good()) numbers_.emplace(sent.op, numbers_.size());
}

void ClientReader::take_outcome(Fields& fields, bool answered) {
  const auto [op, t_us] = fields.read<record::RequestEnd>();
  if (!fields.good()) return;
  const auto found = numbers_.find(op);
  if (found == numbers_.end())
    return fields.fail("op " + std::to_string(op) + " was never invoked");
  ClientRequest& sent = request(found->second);
  if (sent.answered || sent.unanswered)
    return fields.fail("op " + std::to_string(op) + " was answered before");
  if (answered) {
    const auto line = fields.read<record::AnswerLine>();
    const std::int64_t status = line.status;
    sent.id = scratch::Text(line.id);
    sent.state = scratch::Text(line.state);
    sent.problem = scratch::Text(line.problem);
    sent.outcome = scratch::Text(line.outcome);
    take_result(fields, found->second);
    if (!fields.good()) return;
    const bool from_driver = status == 0 && !sent.outcome.empty();
    if (!from_driver && (status < 100 || status > 599))
      return fields.fail("status " + std::to_string(status) + " is not an HTTP status");
    sent.status = static_cast<int>(status);
    sent.answered = true;
  } else {
    const auto line = fields.read<record::NoAnswerLine>();
    sent.unanswered = true;
    sent.error = scratch::Text(line.error);
    sent.not_sent = line.nothing_was_sent();
  }
  sent.answer_at = fields.at();
  sent.answered_us = t_us;
}

void ClientReader::take_end(Fields& fields) {
  const auto line = fields.read<record::HistoryEndLine>();
  if (!fields.good()) return;
  ended_ = true;
  if (line.keys == known_keys_.size() && line.ops == numbers_.size()) return;
  fields.fail("the client made " + std::to_string(line.keys) + " keys and " +
              std::to_string(line.ops) + " requests, but the file has " +
              std::to_string(known_keys_.size()) + " and " + std::to_string(numbers_.size()));
}

}  // namespace roulette::chaos::judge
