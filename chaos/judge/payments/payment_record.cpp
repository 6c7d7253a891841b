// The payloads and results of payments in the client's record: see payment_history.h.
#include <set>

#include "chaos/judge/payments/payment_history.h"
#include "chaos/judge/record_reader.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/payment_lines.h"
#include "common/bitcoin/order_address.h"

namespace roulette::chaos::judge {
namespace {

class PaymentReader final : public ClientReader {
 public:
  PaymentReader(const std::set<std::string>& endpoints, PaymentHistory& history)
      : endpoints_(endpoints), history_(history) {}

 private:
  void report_missing(Source& source) const override {
    if (history_.clients_sign == history_.client_key.has_value()) return;
    note_defect(source, 0,
                history_.client_key ? "a client's key, but the experiment's clients do not sign"
                                    : "no key of the client whose requests are signed");
  }

  bool take_other(Fields& fields, const std::string& type) override {
    if (type == record::kClientType) take_client(fields);
    return type == record::kClientType;
  }

  void take_client(Fields& fields) {
    RequestingClient client;
    client.at = fields.at();
    const auto line = fields.read<record::PaymentClient>();
    client.name = line.name;
    client.cluster_id = line.cluster_id;
    const auto key = array_from_hex<32>(line.public_key);
    if (!fields.good()) return;
    if (history_.client_key || !keys_.empty())
      return fields.fail("a client after the first line of the record");
    client.public_key = *key;
    history_.client_key = client;
  }

  void take_key(Fields& fields, const std::string& name) override {
    record::KeyLine line;
    fields.read_only(line, line.t_us);
    const auto payload = history_.listed_amounts ? read_listed(fields, name, record::kRequired)
                                                 : fields.read<record::PaymentPayload>();
    if (!fields.good()) return;
    RecordedKey key;
    key.at = fields.at();
    key.t_us = line.t_us;
    key.key = name;
    key.account = scratch::Text(payload.account);
    key.address = scratch::Text(payload.address);
    key.amount_sat = *payload.amount_sat;
    const Result<Bytes> script =
        history_.listed_amounts ? Bytes{} : bitcoin::order_script(key.address);
    if (!script)
      return fields.fail("address '" + key.address.str() + "': " + script.error().message);
    key.script = to_hex(*script);
    fields.read_only(line, line.replaces);
    key.replaces = scratch::Text(line.replaces);
    if (!key.replaces.empty() && !same_order(key))
      return fields.fail("key " + key.key.str() + " replaces one that no client gave up");
    // The chain is the judge only while one address belongs to one withdrawal.
    if (!addresses_.insert(key.address).second)
      return fields.fail("address " + key.address.str() + " was used before");
    keys_.emplace(key.key, history_.keys.size());
    history_.keys.push_back(key);
  }

  // The first payload of a key gives its amount, and every later one must repeat it.
  record::PaymentPayload read_listed(Fields& fields, const std::string& key,
                                     record::FieldRule rule) {
    record::ListedPayload listed{.rule = rule};
    listed.fields(fields);
    if (listed.amount.empty() && rule.check != record::FieldRule::Check::Required)
      return {listed.account, listed.address};
    if (history_.listed_amounts->emplace(key, listed.amount).first->second != listed.amount)
      fields.fail("the amount is not that of its key");
    return {listed.account, listed.address, 0};
  }

  // What it replaces was made before, for the same payment, by a client that uses no keys.
  bool same_order(const RecordedKey& key) const {
    const auto before = keys_.find(key.replaces);
    if (before == keys_.end() || history_.experiment.workload.idempotency) return false;
    const RecordedKey& old = history_.keys[before->second];
    if (const auto& listed = history_.listed_amounts;
        listed && listed->at(old.key) != listed->at(key.key))
      return false;
    return old.account == key.account && old.amount_sat == key.amount_sat;
  }

  void take_request(Fields& fields, const ClientRequest& sent) override {
    RecordedOperation op;
    static_cast<ClientRequest&>(op) = sent;
    record::PaymentPayload payload{.rule = record::kOptional};
    if (history_.listed_amounts)
      payload = read_listed(fields, op.key, record::kOptional);
    else
      fields.read_only(payload, payload.amount_sat, payload.address, payload.account);
    op.amount_sat = payload.amount_sat;
    op.address = scratch::Text(payload.address);
    op.account = scratch::Text(payload.account);
    if (!endpoints_.contains(op.coordinator))
      fields.fail("'" + op.coordinator.str() + "' is not an endpoint of this experiment");
    if (!op.get() && (!op.amount_sat || op.address.empty()))
      fields.fail("an invoke without its payload");
    keep(fields, history_.operations, op);
  }

  ClientRequest& request(std::size_t number) override { return history_.operations[number]; }

  void take_result(Fields& fields, std::size_t number) override {
    history_.operations[number].txid = scratch::Text(fields.read<record::PaymentResult>().txid);
  }

  const std::set<std::string>& endpoints_;
  PaymentHistory& history_;
  scratch::Index<scratch::Text, std::size_t> keys_;  // where in the history
  scratch::Set<scratch::Text> addresses_;
};

}  // namespace

void read_client(const std::string& run_dir, const std::set<std::string>& endpoints,
                 PaymentHistory& history) {
  history.client = PaymentReader(endpoints, history).read(run_dir, history);
}

}  // namespace roulette::chaos::judge
