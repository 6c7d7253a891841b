// See client_record.h.
#include "chaos/judge/client_record.h"

#include "chaos/judge/record_reader.h"

namespace roulette::chaos::judge {

std::uint16_t ClientReader::read(const std::string& run_dir, RunRecords& records) {
  const std::uint16_t index = read_records(run_dir, "history.ndjson", "roulette-history", records,
                                           [this](Fields& fields) { take(fields); });
  Source& source = records.sources[index];
  if (!source.whole()) return index;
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
  const std::string type = fields.text("type");
  if (!fields.good()) return;
  if (ended_) return fields.fail("a line after the end of the record");
  if (type == "end") return take_end(fields);
  if (type == "key") return take_new_key(fields);
  if (type == "invoke") return take_invoke(fields);
  if (type == "answer" || type == "no_answer") return take_outcome(fields, type == "answer");
  if (!take_other(fields, type)) fields.fail("unknown type '" + type + "'");
}

void ClientReader::take_new_key(Fields& fields) {
  const std::string key = fields.text("key");
  if (!fields.good()) return;
  if (known_keys_.contains(key)) return fields.fail("key " + key + " was made before");
  take_key(fields, key);
  if (fields.good()) known_keys_.insert(key);
}

void ClientReader::take_invoke(Fields& fields) {
  ClientRequest sent;
  sent.at = fields.at();
  sent.op = fields.count("op");
  sent.invoked_us = fields.integer("t_us");
  sent.intended_us = fields.integer("intended_us");
  sent.key = fields.text("key");
  sent.coordinator = fields.text("coordinator");
  sent.intent = fields.text("intent");
  if (!fields.good()) return;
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
  const std::uint64_t op = fields.count("op");
  const std::int64_t t_us = fields.integer("t_us");
  if (!fields.good()) return;
  const auto found = numbers_.find(op);
  if (found == numbers_.end())
    return fields.fail("op " + std::to_string(op) + " was never invoked");
  ClientRequest& sent = request(found->second);
  if (sent.answered || sent.unanswered)
    return fields.fail("op " + std::to_string(op) + " was answered before");
  if (answered) {
    const std::int64_t status = fields.integer("status");
    sent.id = fields.text_or_empty("id");
    sent.state = fields.text_or_empty("state");
    sent.problem = fields.text_or_empty("problem");
    sent.told = fields.text_or_empty("told");
    take_result(fields, found->second);
    if (!fields.good()) return;
    const bool from_driver = status == 0 && !sent.told.empty();
    if (!from_driver && (status < 100 || status > 599))
      return fields.fail("status " + std::to_string(status) + " is not an HTTP status");
    sent.status = static_cast<int>(status);
    sent.answered = true;
  } else {
    sent.unanswered = true;
    sent.error = fields.text_or_empty("error");
    // Records without the field mark it by a fixed prefix of `error` (docs/RECORDS.md).
    sent.not_sent =
        fields.has("not_sent") ? fields.boolean("not_sent") : sent.error.starts_with("not sent: ");
  }
  sent.answer_at = fields.at();
  sent.answered_us = t_us;
}

void ClientReader::take_end(Fields& fields) {
  const std::uint64_t keys = fields.count("keys");
  const std::uint64_t ops = fields.count("ops");
  if (!fields.good()) return;
  ended_ = true;
  if (keys == known_keys_.size() && ops == numbers_.size()) return;
  fields.fail("the client made " + std::to_string(keys) + " keys and " + std::to_string(ops) +
              " requests, but the file has " + std::to_string(known_keys_.size()) + " and " +
              std::to_string(numbers_.size()));
}

}  // namespace roulette::chaos::judge
