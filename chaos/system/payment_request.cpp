// Payment requests from a template: see payment_request.h.
#include "chaos/system/payment_request.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <string_view>

#include <nlohmann/json.hpp>

#include "common/base/base64.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/environment.h"

namespace roulette::system {
namespace {

using chaos::HeaderValue;
using nlohmann::json;

constexpr std::size_t kMaxSecretBytes = 16 * 1024;
constexpr std::string_view kScheme = "http://";

std::string bitcoin_text(std::int64_t sat) {
  std::array<char, 40> text{};
  std::snprintf(text.data(), text.size(), "%lld.%08lld", static_cast<long long>(sat / 100'000'000),
                static_cast<long long>(sat % 100'000'000));
  return text.data();
}

void replace_all(std::string& text, std::string_view what, const std::string& by) {
  for (std::size_t at = 0; (at = text.find(what, at)) != std::string::npos; at += by.size())
    text.replace(at, what.size(), by);
}

// None of the values holds a character that JSON, a URL or a header would have to escape.
std::string filled(std::string text, const Order& order) {
  const std::string btc = bitcoin_text(order.amount_sat);
  const std::string sat = std::to_string(order.amount_sat);
  replace_all(text, "\"{amount_btc|number}\"", btc);
  replace_all(text, "\"{amount_sat|number}\"", sat);
  replace_all(text, "{id}", order.id);
  replace_all(text, "{address}", order.address);
  replace_all(text, "{amount_btc}", btc);
  replace_all(text, "{amount_sat}", sat);
  return text;
}

Result<std::string> secret(const HeaderValue& value, const std::string& header) {
  const auto missing = [&](const std::string& what) {
    return Error{ErrorKind::Preflight, "header " + header + ": " + what};
  };
  std::string text;
  if (value.from == HeaderValue::From::Environment) {
    const auto found = runtime::environment_value(value.value);
    if (!found)
      return missing("the environment has no variable " + value.value + ", or it is empty");
    text = *found;
  } else {
    const Result<Bytes> content = runtime::read_whole_file(value.value, kMaxSecretBytes);
    if (!content) return missing(content.error().message);
    text.assign(content->begin(), content->end());
  }
  while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
  const bool one_line =
      std::none_of(text.begin(), text.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; });
  if (!text.empty() && one_line && value.from == HeaderValue::From::UserAndPassword)
    return "Basic " + encode_base64(as_bytes(text));
  if (!text.empty() && one_line) return text;
  return missing("what " + value.value + " holds is empty or more than one line");
}

bool holds(const json& answer, const std::map<std::string, std::string>& states) {
  return !states.empty() && std::all_of(states.begin(), states.end(), [&](const auto& state) {
    const json::json_pointer pointer(state.first);
    return answer.contains(pointer) && answer.at(pointer) == json::parse(state.second);
  });
}

}  // namespace

Result<runtime::HttpUrl> server_of(const chaos::RequestTemplate& request) {
  return runtime::parse_http_url(request.url.substr(0, request.url.find('/', kScheme.size())));
}

Result<runtime::HttpCall> render(const chaos::RequestTemplate& request, const Order& order) {
  runtime::HttpCall call;
  call.method = request.method;
  const std::size_t path = request.url.find('/', kScheme.size());
  call.target = path == std::string::npos ? "/" : filled(request.url.substr(path), order);
  call.body = filled(request.body, order);
  for (const auto& [name, value] : request.headers) {
    Result<std::string> text = value.from == HeaderValue::From::Text
                                   ? Result<std::string>(filled(value.value, order))
                                   : secret(value, name);
    if (!text) return text.error();
    if (runtime::same_word(name, "content-type"))
      call.content_type = std::move(text).value();
    else
      call.headers.emplace_back(name, std::move(text).value());
  }
  return call;
}

Outcome read_answer(const chaos::PaymentPlan& plan, int status) {
  if (plan.accepted.contains(status)) return Outcome::Accepted;
  return plan.refused.contains(status) ? Outcome::Refused : Outcome::Unanswered;
}

std::optional<Told> read_status(const chaos::StatusTemplate& status,
                                const runtime::HttpResponse& answer) {
  if (answer.status < 200 || answer.status > 299) return std::nullopt;
  const json body = json::parse(answer.body, nullptr, false);
  if (body.is_discarded()) return std::nullopt;
  if (holds(body, status.paid)) return Told::Paid;
  return holds(body, status.failed) ? Told::Failed : Told::Open;
}

}  // namespace roulette::system
