// See payment.h.
#include "chaos/cluster/operate/payment.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>

#include "chaos/base/text/exit_code.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/cluster/operate/running_cluster.h"
#include "common/base/json_text.h"
#include "common/base/saved_text.h"
#include "common/base/strings.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/payment_uri.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"
#include "common/runtime/process.h"
#include "common/wire/idempotency_key.h"

namespace roulette::chaos::cluster {
namespace {

constexpr Duration kSilence = seconds(1);
constexpr Duration kCallDeadline = seconds(6);
constexpr Duration kFirstPause = milliseconds(100);
constexpr Duration kLongestRetryPause = seconds(2);
constexpr Duration kBetweenLooks = milliseconds(200);
constexpr std::size_t kMostApiTokenBytes = 4096;

struct Order {
  std::string key, account, address;
  std::int64_t amount_sat = 0;
  std::string signature;  // of Client-Signature; empty where nobody asks for one
};

// Of the key alone, so that whoever repeats it asks for the same payment. Nobody can spend what
// arrives there; on regtest that is no loss.
std::string made_address(const std::string& key) {
  const Hash32 digest = crypto::sha256(as_bytes("roulette/pay/" + key));
  ByteArray<20> half{};
  std::copy_n(digest.begin(), half.size(), half.begin());
  const Result<std::string> address = bitcoin::address_from_script(bitcoin::p2wpkh_script(half));
  ROULETTE_ASSERT(address.ok());
  return *address;
}

Result<std::string> key_of(const PayOptions& options) {
  if (!options.idempotency_key.empty()) {
    auto key = wire::parse_idempotency_key(options.idempotency_key);
    if (!key) return Error{ErrorKind::Usage, "--idempotency-key: " + key.error().message};
    return key;
  }
  runtime::KernelEntropy entropy;
  ByteArray<16> key{};
  entropy.fill(key);
  return to_hex(key);
}

Result<Order> order_of(const PayOptions& options, const RunningCluster& cluster) {
  const auto usage = [](const std::string& what) { return Error{ErrorKind::Usage, what}; };
  Order order;
  auto key = key_of(options);
  if (!key) return key.error();
  order.key = std::move(key).value();
  order.account = options.account.empty() ? cluster.accounts.front() : options.account;
  const auto& known = cluster.accounts;
  if (std::ranges::count(known, order.account) == 0)
    return usage("--account: '" + order.account + "' does not exist; use one of " +
                 joined(known, ", "));
  const auto payee = bitcoin::read_payee(options.to.empty() ? made_address(order.key) : options.to);
  if (!payee) return payee.error().with_context("--to");
  order.address = payee->address;
  const auto script = bitcoin::script_from_address(order.address);
  if (!script) return usage("--to: " + script.error().message);
  if (!options.amount_sat && !payee->doubt.empty())
    return usage("--to: the bitcoin: URI has no amount, and " + payee->doubt +
                 ": copy it again, or give --amount-sat");
  order.amount_sat = options.amount_sat.value_or(payee->amount_sat.value_or(kUsualAmountSat));
  if (payee->amount_sat.value_or(order.amount_sat) != order.amount_sat)
    return usage("--to asks for " + std::to_string(*payee->amount_sat) + " sat, --amount-sat for " +
                 std::to_string(order.amount_sat));
  if (!cluster.client) return order;
  const auto signer = request_signer(*cluster.client);
  if (!signer) return signer.error();
  auto header = signer->header({order.key, order.account, *script, order.amount_sat});
  if (!header) return header.error();
  order.signature = std::move(header).value();
  return order;
}

// The coordinators: one is asked until it fails, then the next. One that is silent may be paused or
// just slow, so the next is asked beside it. Every answer comes back on this thread.
class Api {
 public:
  using Answer = Result<runtime::HttpResponse>;

  Api(const RunningCluster& cluster, std::string token) : token_(std::move(token)) {
    for (const runtime::HttpUrl& url : cluster.coordinators)
      clients_.push_back(std::make_unique<runtime::HttpClient>(
          loop_, runtime::HttpClient::Options{.address = url.host, .port = url.port}));
  }

  [[nodiscard]] Instant now() const { return loop_.now(); }
  [[nodiscard]] runtime::EventLoop& loop() { return loop_; }

  // The first answer that is the key's last word; else one that leaves in doubt; else any.
  Answer ask(runtime::HttpCall call, Duration limit) {
    call.headers.emplace_back("authorization", "Bearer " + token_);
    const Instant end = now() + std::min(kCallDeadline, limit);
    const auto received = std::make_shared<std::vector<Received>>();
    std::size_t calls = 0;
    const auto over = [&] {
      return received->size() == calls || std::ranges::any_of(*received, &Received::last_word);
    };
    do {
      const std::size_t by = (first_ + calls++) % clients_.size();
      call.deadline = end - now();
      clients_[by]->call(call, [received, by](Answer said) {
        received->push_back({by, std::move(said)});
      });
    } while (!loop_.run_until(over, kSilence) && calls < clients_.size() && now() < end);
    const bool in_time = loop_.run_until(over, kCallDeadline + seconds(1));
    if (const auto last = std::ranges::find_if(*received, &Received::last_word);
        last != received->end()) {
      first_ = last->by;
      return last->answer;
    }
    first_ = (first_ + 1) % clients_.size();
    if (!in_time) return Error{ErrorKind::Network, "no answer in time"};
    const auto doubt = std::ranges::find_if(*received, &Received::in_doubt);
    return doubt == received->end() ? received->front().answer : doubt->answer;
  }

  void pause(Duration how_long) {
    [[maybe_unused]] const bool over = loop_.run_until([] { return false; }, how_long);
  }

 private:
  struct Received {
    std::size_t by = 0;
    Answer answer;

    [[nodiscard]] bool last_word() const {
      return answer && (answer->status / 100 == 2 || answer->status == 422);
    }
    // Whether it proposed something.
    [[nodiscard]] bool in_doubt() const {
      return answer ? answer->status / 100 != 4 : !runtime::HttpClient::not_sent(answer.error());
    }
  };

  runtime::EventLoop loop_;
  std::string token_;
  std::vector<std::unique_ptr<runtime::HttpClient>> clients_;
  std::size_t first_ = 0;  // to be asked
};

struct Paid {
  std::string id, state, txid;
  std::optional<std::int64_t> height;
};

std::optional<Paid> read_withdrawal(const runtime::HttpResponse& answer) {
  const json body = json::parse(answer.body, nullptr, false);
  if (answer.status / 100 != 2 || !body.is_object()) return std::nullopt;
  Paid paid{
      string_member(body, "id"), string_member(body, "state"), string_member(body, "txid"), {}};
  if (paid.id.empty() || paid.state.empty()) return std::nullopt;
  if (const auto height = body.find("height"); height != body.end() && height->is_number_integer())
    paid.height = height->get<std::int64_t>();
  return paid;
}

bool in_a_block(const Paid& paid) {
  return paid.state == "confirmed" || paid.state == "settled";
}
bool sent(const Paid& paid) {
  return in_a_block(paid) || paid.state == "broadcast";
}

// Of a 4xx. Only a 422 is the key's last word (docs/cluster/api.md): by any other this request
// proposed nothing, while one before it, whose answer was lost, may have.
Error refusal(const runtime::HttpResponse& answer, bool lost_one) {
  const json body = json::parse(answer.body, nullptr, false);
  std::string why = string_member(body, "detail");
  if (why.empty()) why = string_member(body, "title");
  why = "HTTP " + std::to_string(answer.status) + (why.empty() ? "" : ": " + why);
  if (answer.status != 422)
    return Error{lost_one ? ErrorKind::Preflight : ErrorKind::Usage, "refused with " + why};
  if (string_member(body, "type").ends_with("withdrawal-rejected"))
    return Error{ErrorKind::Refused, "nothing was paid: " + why};
  return Error{ErrorKind::Usage, "refused with " + why};
}

class PaymentFollower {
 public:
  PaymentFollower(Api& api, const Order& order, Instant deadline)
      : api_(api), order_(order), deadline_(deadline) {}

  // Refused, Usage: it is not paid, for good. Preflight: nobody knows yet.
  Result<Paid> ask() {
    std::string last = "the timeout expired before a request was sent";
    bool lost_one = false;
    for (Duration pause = kFirstPause; api_.now() < deadline_;
         pause = std::min(pause * 2, kLongestRetryPause)) {
      const auto answer = api_.ask(request(), deadline_ - api_.now());
      if (answer) {
        if (const auto paid = read_withdrawal(*answer)) return *paid;
        last = "HTTP " + std::to_string(answer->status) + " " + answer->body.substr(0, 200);
        const bool final = answer->status / 100 == 4 && answer->status != 429;
        if (final) return refusal(*answer, lost_one);
        lost_one = lost_one || answer->status != 429;
      } else {
        last = answer.error().message;
        lost_one = lost_one || !runtime::HttpClient::not_sent(answer.error());
      }
      api_.pause(std::min(pause, deadline_ - api_.now()));
    }
    return Error{ErrorKind::Preflight, "no coordinator responded in time: " + last};
  }

  // Until it is in a block, or no time is left; `seen` gets each state.
  Paid follow(Paid paid, const std::function<void(const Paid&)>& seen) {
    seen(paid);
    while (!in_a_block(paid) && paid.state != "rejected" && api_.now() < deadline_) {
      api_.pause(kBetweenLooks);
      runtime::HttpCall call;
      call.target = "/v1/withdrawals/" + paid.id;
      const auto answer = api_.ask(std::move(call), kCallDeadline);
      const auto now = answer ? read_withdrawal(*answer) : std::nullopt;
      if (!now || now->id != paid.id) continue;
      if (now->state != paid.state) seen(*now);
      paid = *now;
    }
    return paid;
  }

 private:
  runtime::HttpCall request() const {
    runtime::HttpCall call;
    call.method = "POST";
    call.target = "/v1/withdrawals";
    call.headers = {{"idempotency-key", quoted(order_.key)}};
    if (!order_.signature.empty()) call.headers.emplace_back(kClientHeader, order_.signature);
    call.body = json{{"account", order_.account},
                     {"address", order_.address},
                     {"amount_sat", order_.amount_sat}}
                    .dump();
    return call;
  }

  // RFC 8941: a key may hold both of the characters that a string escapes.
  static std::string quoted(const std::string& key) {
    std::string out = "\"";
    for (const char c : key) {
      if (c == '"' || c == '\\') out += '\\';
      out += c;
    }
    return out + "\"";
  }

  Api& api_;
  const Order& order_;
  Instant deadline_;
};

// Whoever types this asks for the same payment, not for another one.
std::string same_again(const PayOptions& options, const Order& order, const std::string& run_dir) {
  const std::string from_anywhere = std::filesystem::absolute(run_dir).string();
  return shell_word(options.program) + " pay --run " + shell_word(from_anywhere) +
         " --idempotency-key " + shell_word(order.key) + " --account " + shell_word(order.account) +
         " --to " + order.address + " --amount-sat " + std::to_string(order.amount_sat);
}

void print_payment(const PayOptions& options, const Order& order, const Paid& paid,
                   const RunningCluster& cluster) {
  const std::int64_t whole_sat = order.amount_sat + cluster.withdrawal_fee_sat;
  if (options.json) {
    json out{{"id", paid.id},
             {"state", paid.state},
             {"txid", paid.txid},
             {"height", paid.height ? json(*paid.height) : json()},
             {"account", order.account},
             {"address", order.address},
             {"amount_sat", order.amount_sat},
             {"withdrawal_fee_sat", cluster.withdrawal_fee_sat},
             {"account_paid_sat", whole_sat},
             {"idempotency_key", order.key},
             {"run_dir", cluster.run_dir}};
    std::cout << out.dump() << std::endl;
    return;
  }
  std::cout << "id       " << paid.id << "\ntxid     " << paid.txid << "\nto       "
            << order.address << "\n"
            << order.account << " paid " << whole_sat << " sat: " << order.amount_sat
            << " and the flat fee of " << cluster.withdrawal_fee_sat << std::endl;
}

}  // namespace

Result<int> pay_command(const PayOptions& options) {
  const auto cluster = find_running(options.run_dir, options.runs_dir);
  if (!cluster) return cluster.error();
  const auto order = order_of(options, *cluster);
  if (!order) return order.error();
  const auto token = runtime::read_whole_file(cluster->token_file, kMostApiTokenBytes);
  if (!token) return token.error();
  const Result<std::string> bearer = bearer_token_of_file(*token);
  if (!bearer) return bearer.error().with_context(cluster->token_file);
  Api api(*cluster, *bearer);
  PaymentFollower payment(api, *order, api.now() + seconds(options.seconds));
  std::cerr << "requesting " << order->amount_sat << " sat from " << order->account << " to "
            << order->address << ", idempotency key " << order->key << std::endl;
  const std::string again = "; this command retries it and cannot pay twice:\n  " +
                            same_again(options, *order, cluster->run_dir);
  const runtime::TerminationSignals interrupted(api.loop(), [&again] {
    std::cerr << "error: interrupted; the outcome of the payment is unknown" << again << std::endl;
    std::_Exit(kExitInconclusive);
  });
  const auto asked = payment.ask();
  if (!asked) {
    const Error& error = asked.error();
    if (error.kind == ErrorKind::Refused) {
      std::cerr << "error: " << error.message << std::endl;
      return kExitFail;
    }
    if (error.kind == ErrorKind::Usage) return error;
    return Error{ErrorKind::Preflight,
                 "the outcome of the payment is unknown: " + error.message + again};
  }
  const Paid paid = payment.follow(*asked, [](const Paid& now) {
    std::cerr << now.state;
    if (now.height) std::cerr << " in block " << *now.height;
    std::cerr << std::endl;
  });
  if (paid.state == "rejected") {
    std::cerr << "error: nothing was paid: withdrawal " << paid.id << " was rejected" << std::endl;
    return kExitFail;
  }
  if (!sent(paid))
    return Error{ErrorKind::Preflight, "accepted as " + paid.id +
                                           ", but not sent to the network within " +
                                           std::to_string(options.seconds) + " s" + again};
  print_payment(options, *order, paid, *cluster);
  if (!in_a_block(paid)) std::cerr << "the payment is not in a block yet" << std::endl;
  return kExitPass;
}

}  // namespace roulette::chaos::cluster
