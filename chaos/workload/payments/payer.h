// Asks what is under test for payments, and how they stand: one question, one answer.
//
// Invariants: each call sends one request and its answer comes once, also when there is none; an
// order keeps its key over all its attempts. Who asks again, when and where, and the record of it
// all, is the load's business (chaos/workload/payments/load.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/result.h"

namespace roulette::chaos {

struct Order {
  std::string key;  // the client's own: whoever asks again asks for the same payment
  std::string account;
  std::string address;
  std::int64_t amount_sat = 0;
};

// What an answer means to who ordered. Unknown: it may be paid or not; ask again.
enum class Told : std::uint8_t { Accepted, Refused, Unknown };

struct PaymentAnswer {
  Told told = Told::Unknown;
  int status = 0;               // HTTP
  std::string id, state, txid;  // as far as it says
  std::string problem;          // why not, in its own words
};

// Who asks, where requests are signed: for the client's record.
struct ClientIdentity {
  std::string name, cluster_id, public_key;  // the key: hex
};

class Payer {
 public:
  // An error: no answer came, and nothing is known.
  using Done = std::function<void(const Result<PaymentAnswer>&)>;
  virtual ~Payer() = default;
  // Where it can be asked, by name: at each the same payments.
  [[nodiscard]] virtual const std::vector<std::string>& doors() const = 0;
  // Whom payments can be charged to; at least one.
  [[nodiscard]] virtual const std::vector<std::string>& accounts() const = 0;
  [[nodiscard]] virtual std::optional<ClientIdentity> client() const { return std::nullopt; }
  virtual void pay(std::size_t door, const Order& order, Done done) = 0;
  // By its id, or, while none was told, by its key.
  virtual void state(std::size_t door, const std::string& key, const std::string& id,
                     Done done) = 0;
};

}  // namespace roulette::chaos
