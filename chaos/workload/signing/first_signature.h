// The first request of a signing run, which shows that the signer holds the declared test key.
//
// Invariant: succeeds only after a signature has verified under that key. Each endpoint is asked,
// one request at a time, and none is sent after a signature that does not verify.
#pragma once

#include <cstddef>
#include <functional>

#include "chaos/workload/signing/answer_check.h"
#include "chaos/workload/signing/digests.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::signing {

// Of an accepted answer. The error names the likely mistake in the file.
[[nodiscard]] Status check_test_key(const AnswerCheck& check, const SigningRequest& request,
                                    const Answer& answer);
// An accepted answer that fails that check, without its result, and with the reason as its problem.
// Other answers stay as they are. The signer may hold a real key, and run on a copy of its data:
// its original could then use the same nonce again, and the two signatures would reveal the key.
[[nodiscard]] Answer without_foreign_signature(const AnswerCheck& check,
                                               const SigningRequest& request, Answer answer);

struct FirstSignature {
  runtime::EventLoop& loop;
  const AnswerCheck& check;
  Digests& digests;
  ExtraOperations& extra;
  std::size_t endpoints;
  Duration limit;                                              // for a signer that is not ready yet
  std::function<Status(std::size_t endpoint)> before_request;  // may run the loop

  // Runs the loop. Returns how long the signature took. Errors are of kind Preflight.
  [[nodiscard]] Result<Duration> obtain(const std::function<bool()>& cancelled) const;
};

}  // namespace roulette::chaos::workload::signing
