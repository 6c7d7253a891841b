// Reads the client's own record: see payment_history.h.
//
// Invariant: a client's record counts only when it is finished: every request has an outcome
// (an answer, or that none came), and the last line says how many keys and requests there were.
#include <map>
#include <set>

#include "chaos/judge/payments/payment_history.h"
#include "chaos/judge/record_reader.h"
#include "common/bitcoin/address.h"

namespace roulette::check {
namespace {

class ClientReader {
 public:
  ClientReader(const std::set<std::string>& endpoints, PaymentHistory& history)
      : endpoints_(endpoints), history_(history) {}

  void take(Fields& fields) {
    const std::string type = fields.text("type");
    if (fields.good() && ended_) return fields.fail("a line behind the end of the record");
    if (type == "end") return take_end(fields);
    if (type == "client") return take_client(fields);
    if (type == "key") return take_key(fields);
    if (type == "invoke") return take_invoke(fields);
    if (type == "answer" || type == "no_answer") return take_answer(fields, type == "answer");
    if (fields.good()) fields.fail("unknown type '" + type + "'");
  }

  // What was asked and has no outcome is unknown even to the client: an answer that was lost here
  // could have been any.
  void report_open(Source& source) const {
    if (!ended_) note_defect(source, 0, "the client never ended its record");
    if (history_.experiment.cluster.client_signatures != history_.client_key.has_value())
      note_defect(source, 0,
                  history_.client_key ? "a client's key, but the experiment's need none"
                                      : "no key of the client whose requests are signed");
    for (const Operation& op : history_.operations) {
      if (op.answered || op.unanswered) continue;
      note_defect(source, op.at.line,
                  "op " + std::to_string(op.op) + " has neither an answer nor a no_answer");
    }
  }

 private:
  void take_end(Fields& fields) {
    const std::uint64_t keys = fields.count("keys");
    const std::uint64_t ops = fields.count("ops");
    if (!fields.good()) return;
    ended_ = true;
    if (keys == keys_.size() && ops == operations_.size()) return;
    fields.fail("the client made " + std::to_string(keys) + " keys and " + std::to_string(ops) +
                " requests; " + std::to_string(keys_.size()) + " and " +
                std::to_string(operations_.size()) + " stand here");
  }

  void take_client(Fields& fields) {
    RequestingClient client;
    client.at = fields.at();
    client.name = fields.text("name");
    client.cluster_id = fields.text("cluster_id");
    const auto key = array_from_hex<32>(fields.hex("public_key", 32));
    if (!fields.good()) return;
    if (history_.client_key || !keys_.empty())
      return fields.fail("a client behind the first line of the record");
    client.public_key = *key;
    history_.client_key = client;
  }

  void take_key(Fields& fields) {
    ClientKey key;
    key.at = fields.at();
    key.t_us = fields.integer("t_us");
    key.key = fields.text("key");
    key.account = fields.text("account");
    key.address = fields.text("address");
    key.amount_sat = fields.integer("amount_sat");
    if (!fields.good()) return;
    const Result<Bytes> script = bitcoin::script_from_address(key.address);
    if (!script) return fields.fail("address '" + key.address + "': " + script.error().message);
    key.script = *script;
    key.replaces = fields.text_or_empty("replaces");
    if (!key.replaces.empty() && !same_order(key))
      return fields.fail("key " + key.key + " replaces one that no client gave up");
    if (keys_.contains(key.key)) return fields.fail("key " + key.key + " was made before");
    // The chain is the judge only while one address belongs to one withdrawal.
    if (!addresses_.insert(key.address).second)
      return fields.fail("address " + key.address + " was used before");
    keys_.emplace(key.key, history_.keys.size());
    history_.keys.push_back(std::move(key));
  }

  // What it replaces was made before, for the same payment, by a client that uses no keys.
  bool same_order(const ClientKey& key) const {
    const auto before = keys_.find(key.replaces);
    if (before == keys_.end() || history_.experiment.workload.idempotency) return false;
    const ClientKey& old = history_.keys[before->second];
    return old.account == key.account && old.amount_sat == key.amount_sat;
  }

  void take_invoke(Fields& fields) {
    Operation op;
    op.at = fields.at();
    op.op = fields.count("op");
    op.invoked_us = fields.integer("t_us");
    op.intended_us = fields.integer("intended_us");
    op.key = fields.text("key");
    op.coordinator = fields.text("coordinator");
    op.intent = fields.text("intent");
    op.amount_sat = fields.maybe_integer("amount_sat");
    op.address = fields.text_or_empty("address");
    op.account = fields.text_or_empty("account");
    if (!fields.good()) return;
    static const std::set<std::string> intents{"new",      "retry", "duplicate",
                                               "conflict", "poll",  "resolve"};
    if (!intents.contains(op.intent)) return fields.fail("unknown intent '" + op.intent + "'");
    if (!endpoints_.contains(op.coordinator))
      return fields.fail("'" + op.coordinator + "' is no coordinator of this cluster");
    if (!keys_.contains(op.key))
      return fields.fail("key " + op.key + " was sent before it was stored");
    if (!op.get() && (!op.amount_sat || op.address.empty()))
      return fields.fail("an invoke without its payload");
    if (!operations_.emplace(op.op, history_.operations.size()).second) {
      return fields.fail("op " + std::to_string(op.op) + " was invoked before");
    }
    history_.operations.push_back(std::move(op));
  }

  void take_answer(Fields& fields, bool answered) {
    const std::uint64_t number = fields.count("op");
    const std::int64_t t_us = fields.integer("t_us");
    const auto found = operations_.find(number);
    if (!fields.good()) return;
    if (found == operations_.end())
      return fields.fail("op " + std::to_string(number) + " was never invoked");
    Operation& op = history_.operations[found->second];
    if (op.answered || op.unanswered)
      return fields.fail("op " + std::to_string(number) + " was answered before");
    if (!answered) {
      op.unanswered = true;
      op.error = fields.text_or_empty("error");
      // Records without the field mark it by a fixed prefix of `error` (docs/RECORDS.md).
      op.not_sent = fields.has("not_sent")
                        ? fields.boolean("not_sent")
                        : fields.text_or_empty("error").starts_with("not sent: ");
    } else {
      const std::int64_t status = fields.integer("status");
      op.id = fields.text_or_empty("id");
      op.state = fields.text_or_empty("state");
      op.txid = fields.text_or_empty("txid");
      op.problem = fields.text_or_empty("problem");
      op.told = fields.text_or_empty("told");
      if (!fields.good()) return;
      if (status < 100 || status > 599)
        return fields.fail("status " + std::to_string(status) + " is no HTTP status");
      op.status = static_cast<int>(status);
      op.answered = true;
    }
    op.answer_at = fields.at();
    op.answered_us = t_us;
  }

  const std::set<std::string>& endpoints_;
  PaymentHistory& history_;
  bool ended_ = false;
  std::map<std::string, std::size_t> keys_;  // where in the history
  std::set<std::string> addresses_;
  std::map<std::uint64_t, std::size_t> operations_;
};

}  // namespace

void read_client(const std::string& run_dir, const std::set<std::string>& endpoints,
                 PaymentHistory& history) {
  ClientReader reader(endpoints, history);
  history.client = read_records(run_dir, "history.ndjson", "roulette-history", history,
                                [&](Fields& fields) { reader.take(fields); });
  Source& source = history.sources[history.client];
  if (source.whole()) reader.report_open(source);
}

}  // namespace roulette::check
