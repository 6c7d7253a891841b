// `roulette client-signature`: the header field of one request.
#include <iostream>

#include "chaos/cli/command.h"
#include "chaos/cluster/operate/running_cluster.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/payment_uri.h"
#include "common/bitcoin/transaction.h"
#include "common/wire/idempotency_key.h"

namespace roulette::chaos::cluster {
namespace {

struct ClientSignatureOptions {
  std::string key_file, cluster, client = "roulette";
  std::string idempotency_key, account, address;
  std::int64_t amount_sat = 0;
};

Result<std::string> header_of(const ClientSignatureOptions& options) {
  const auto usage = [](const std::string& what) { return Error{ErrorKind::Usage, what}; };
  const auto idempotency_key = wire::parse_idempotency_key(options.idempotency_key);
  if (!idempotency_key) return usage("--idempotency-key: " + idempotency_key.error().message);
  const auto payee = bitcoin::read_payee(options.address);
  if (!payee) return payee.error().with_context("--address");
  const auto script = bitcoin::script_from_address(payee->address);
  if (!script) return usage("--address: " + script.error().message);
  if (payee->amount_sat.value_or(options.amount_sat) != options.amount_sat)
    return usage("--address asks for " + std::to_string(*payee->amount_sat) +
                 " sat, --amount-sat for " + std::to_string(options.amount_sat));
  const auto signer = request_signer({options.client, options.key_file, options.cluster});
  if (!signer) return signer.error();
  return signer->header({*idempotency_key, options.account, *script, options.amount_sat});
}

Result<int> client_signature_command(const ClientSignatureOptions& options) {
  const Result<std::string> header = header_of(options);
  if (!header) return header.error();
  std::cout << *header << std::endl;
  return kExitPass;
}

const cli::Registration kClientSignatureCommand(
    cli::Task::Operate, "client-signature", [](cli::Command& c) {
      c.summary = "Print the Client-Signature header for one payment request";
      c.example =
          "roulette client-signature --key-file client.pem --cluster ID --idempotency-key order-17 "
          "--account alice --address ADDRESS --amount-sat 50000";
      auto& o = c.runs(client_signature_command);
      c.text("--key-file FILE", o.key_file,
             "Sign with this Ed25519 PEM key; `up` prints it as client.key_file")
          .required();
      c.text("--cluster ID", o.cluster,
             "Sign for this cluster; `up` prints it as client.cluster_id")
          .required();
      c.text("--client NAME", o.client, "Sign as this client");
      c.text("--idempotency-key KEY", o.idempotency_key, "Sign the request with this key")
          .required();
      c.text("--account NAME", o.account, "Pay from this account").required();
      c.text("--address ADDRESS", o.address, "Pay to this address or bitcoin: URI").required();
      c.number("--amount-sat SAT", o.amount_sat, "Pay this many satoshis", 1, bitcoin::kMaxMoneySat)
          .required();
    });

}  // namespace
}  // namespace roulette::chaos::cluster
