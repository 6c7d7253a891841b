// `roulette pay`: one payment through a cluster of `roulette up`.
#include "chaos/cli/command.h"
#include "chaos/cluster/operate/payment.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::cluster {
namespace {

const cli::Registration kPayCommand(cli::Task::Operate, "pay", [](cli::Command& c) {
  c.summary = "Make one payment through a cluster of `roulette up`, and wait for a block";
  c.example = "roulette pay --amount-sat 25000 --idempotency-key order-17";
  c.exit_codes =
      "1: the payment was rejected for good. 2: the outcome is unknown; repeat the command with "
      "the same idempotency key.";
  auto& o = c.runs(pay_command);
  o.program = cli::program_name();
  c.number("--amount-sat SAT", o.amount_sat, "Pay this many satoshis", 1, bitcoin::kMaxMoneySat)
      .by_default("the amount in the URI, or " + std::to_string(kUsualAmountSat));
  c.text("--to ADDRESS", o.to, "Pay to this address or bitcoin: URI").by_default("a generated one");
  c.text("--account NAME", o.account, "Pay from this account").by_default("the first account");
  c.text("--idempotency-key KEY", o.idempotency_key, "Use this key; a repeat pays only once")
      .by_default("a new key");
  c.number("--seconds SECONDS", o.seconds, "Wait this long for an answer and a block", 1, 86400);
  c.text("--run FOLDER", o.run_dir, "Use the cluster in this run folder")
      .by_default("the only one that is running");
  cli::add_runs_folder(c, o.runs_dir, "Look for the cluster in this folder");
  c.toggle("--json", o.json, "Print the result as JSON");
});

}  // namespace
}  // namespace roulette::chaos::cluster
