// Parsing of the HTTP API's requests: see api.h. Reads are api_reads.cpp's.
#include "coordinator/app/api.h"

#include <algorithm>
#include <optional>
#include <set>

#include "common/base/whole_number.h"
#include "common/bitcoin/address.h"
#include "common/bitcoin/transaction.h"
#include "common/json/json.h"
#include "common/wire/idempotency_key.h"
#include "common/wire/limits.h"
#include "coordinator/app/api_reads.h"
#include "coordinator/app/routes.h"
#include "coordinator/core/limits.h"

namespace roulette::coordinator {
namespace {

using runtime::HttpRequest;

constexpr std::uint64_t kLongestWaitS = limits::kMaxClientWait.us / seconds(1).us;

// Header fields that mean one value.
struct SingleField {
  std::string_view name;
  std::string_view spelled;
  const char* remedy;
};
constexpr SingleField kSingleFields[] = {
    {"idempotency-key", "Idempotency-Key", "send one key; a comma in a key needs the quoted form"},
    {"content-type", "Content-Type", "send only application/json"},
    {"content-encoding", "Content-Encoding", "send the body uncompressed"}};

// What is sent twice arrives as two fields or, through a proxy that may join them (RFC 9110, 5.3),
// as one with a comma. Either is an error: a key read as "K,K" once and as "K" by the retry would
// be two payments.
std::optional<Problem> more_than_one(const HttpRequest& request) {
  for (const SingleField& field : kSingleFields) {
    if (request.header_repeated(field.name) ||
        runtime::list_members(request.header(field.name)).size() > 1)
      return bad_request(std::string(field.spelled) + " has more than one value: " + field.remedy);
  }
  return std::nullopt;
}

std::string_view unquoted(std::string_view word) {
  if (word.size() < 2 || !word.starts_with('"') || !word.ends_with('"')) return word;
  return word.substr(1, word.size() - 2);
}

// RFC 7240: the first `wait` of all preferences counts; one that does not parse is ignored.
Duration preferred_wait(const HttpRequest& request) {
  for (const auto& [name, value] : request.headers) {
    if (name != "prefer") continue;
    for (const std::string_view preference : runtime::list_members(value)) {
      const std::string_view pair = runtime::trimmed(preference.substr(0, preference.find(';')));
      const auto equals = pair.find('=');
      if (!runtime::same_word(runtime::trimmed(pair.substr(0, equals)), "wait")) continue;
      if (equals == std::string_view::npos) return {};
      const auto wanted =
          read_whole_number<std::uint64_t>(unquoted(runtime::trimmed(pair.substr(equals + 1))));
      if (!wanted) return {};
      return seconds(static_cast<std::int64_t>(std::min(*wanted, kLongestWaitS)));
    }
  }
  return {};
}

// The body as one JSON object, or why it is none.
Result<json> parse_body(const HttpRequest& request) {
  const auto refuse = [](std::string why) { return Error{ErrorKind::Refused, std::move(why)}; };
  const std::string_view coding = request.header("content-encoding");
  if (!coding.empty() && !runtime::same_word(coding, "identity"))
    return refuse("Content-Encoding: send the body uncompressed, without " + std::string(coding));
  // The parser takes a NUL for the end of its input and would say nothing of what follows.
  const auto nul = request.body.find('\0');
  if (nul != std::string::npos)
    return refuse("the body contains a NUL at byte " + std::to_string(nul + 1) +
                  ": send JSON in UTF-8");
  // Objects with two values for one name are read differently by different parsers.
  std::set<std::string> names;
  std::string repeated;
  const auto note = [&](int depth, const std::string* name) {
    if (name == nullptr || depth != 1) return;
    if (!names.insert(*name).second && repeated.empty()) repeated = *name;
  };
  try {
    json body = json::parse(request.body, note);
    if (!repeated.empty()) return refuse("field '" + repeated + "' occurs twice");
    if (!body.is_object()) return refuse("the body is not a JSON object");
    return body;
  } catch (const JsonError& error) {
    if (error.byte() == 0) return refuse("the body is not JSON: a number is out of range");
    return refuse("the body is not valid JSON at byte " + std::to_string(error.byte()));
  }
}

// `client=NAME, signature=HEX`: see docs/cluster/api.md. Who may sign is the machine's to say.
std::optional<wire::ClientSignature> parse_client_signature(std::string_view field) {
  constexpr std::string_view kClient = "client=";
  constexpr std::string_view kSignature = "signature=";
  if (!field.starts_with(kClient)) return std::nullopt;
  field.remove_prefix(kClient.size());
  const auto comma = field.find(',');
  if (comma == 0 || comma > limits::kMaxClientNameBytes) return std::nullopt;
  wire::ClientSignature out;
  out.client = field.substr(0, comma);
  field.remove_prefix(comma + 1);
  while (field.starts_with(' ')) field.remove_prefix(1);
  if (!field.starts_with(kSignature)) return std::nullopt;
  const auto signature = array_from_hex<64>(field.substr(kSignature.size()));
  if (!signature) return std::nullopt;
  out.signature = *signature;
  return out;
}

std::variant<ClientRequestBody, Problem> parse_create(const HttpRequest& request,
                                                      std::int64_t unix_time_us) {
  if (auto twice = more_than_one(request)) return *twice;
  if (request.header("idempotency-key").empty())
    return Problem{400, "idempotency-key-missing", "Idempotency-Key is missing",
                   "send a key that you generated and stored before the first attempt",
                   std::nullopt};
  const auto key = wire::parse_idempotency_key(request.header("idempotency-key"));
  if (!key) return bad_request(key.error().message);
  const auto parsed = parse_body(request);
  if (!parsed) return bad_request(parsed.error().message);
  const json& body = *parsed;
  for (const auto& [name, value] : body.items()) {
    if (name != "account" && name != "address" && name != "amount_sat")
      return bad_request("unknown field '" + name + "'");
  }
  CreateWithdrawal create;
  wire::PaymentRequest& payment = create.payment;
  payment.key = *key;
  if (!body.contains("account") || !body["account"].is_string())
    return bad_request("account: must be a string");
  payment.account = body["account"].get<std::string>();
  if (payment.account.empty() || payment.account.size() > limits::kMaxAccountNameBytes)
    return bad_request("account: must have 1 to 64 bytes");
  if (!body.contains("address") || !body["address"].is_string())
    return bad_request("address: must be a string");
  const auto script = bitcoin::script_from_address(body["address"].get<std::string>());
  if (!script) return bad_request(script.error().message);
  payment.script = *script;
  if (!body.contains("amount_sat") || !body["amount_sat"].is_number_integer())
    return bad_request("amount_sat: must be a whole number of satoshis");
  payment.amount_sat = body["amount_sat"].is_number_unsigned() &&
                               body["amount_sat"].get<std::uint64_t>() >
                                   static_cast<std::uint64_t>(bitcoin::kMaxMoneySat)
                           ? -1
                           : body["amount_sat"].get<std::int64_t>();
  if (payment.amount_sat <= 0 || payment.amount_sat > bitcoin::kMaxMoneySat)
    return bad_request("amount_sat: out of range");
  if (request.header_repeated("client-signature"))
    return bad_request("Client-Signature occurs more than once");
  if (!request.header("client-signature").empty()) {
    create.client = parse_client_signature(request.header("client-signature"));
    if (!create.client)
      return bad_request("Client-Signature: expected client=NAME, signature=128 hex digits");
  }
  create.unix_time_us = unix_time_us;
  create.wait = preferred_wait(request);
  return ClientRequestBody{create};
}

}  // namespace

std::variant<ClientRequestBody, Problem> parse_request(const HttpRequest& request,
                                                       std::int64_t unix_time_us) {
  const auto found = find_route(request.method, request.path);
  if (const auto* problem = std::get_if<Problem>(&found)) return *problem;
  const auto& match = std::get<RouteMatch>(found);
  if (auto wrong = wrong_parameter(match.route->operation, request)) return *wrong;
  if (match.route->operation == Operation::CreateWithdrawal)
    return parse_create(request, unix_time_us);
  return parse_read(match.route->operation, match.argument, request);
}

const char* request_kind(const ClientRequestBody& body) {
  struct Name {
    const char* operator()(const CreateWithdrawal&) const { return "create"; }
    const char* operator()(const GetWithdrawal&) const { return "get"; }
    const char* operator()(const FindByKey&) const { return "find"; }
    const char* operator()(const GetBalances&) const { return "balances"; }
    const char* operator()(const GetEvents&) const { return "events"; }
    const char* operator()(const GetPage& get) const {
      switch (get.query.kind) {
        case wire::PageKind::Accounts: return "accounts";
        case wire::PageKind::Withdrawals: return "list";
        case wire::PageKind::Deposits: return "deposits";
        case wire::PageKind::Entries: return "entries";
      }
      return "";
    }
  };
  return std::visit(Name{}, body);
}

}  // namespace roulette::coordinator
