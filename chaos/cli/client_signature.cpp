// `roulette client-signature`: the header field of one request. See commands.h.
#include <iostream>

#include "chaos/cli/commands.h"
#include "chaos/cli/running_cluster.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/payment_uri.h"
#include "common/wire/idempotency_key.h"

namespace roulette::chaos {
namespace {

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

}  // namespace

int client_signature_command(const ClientSignatureOptions& options) {
  const Result<std::string> header = header_of(options);
  if (!header) return report_error(header.error());
  std::cout << *header << std::endl;
  return kExitPass;
}

}  // namespace roulette::chaos
