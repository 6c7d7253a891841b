// Reading JSON-RPC over HTTP: see rpc_message.h.
#include "chaos/tap/rpc_message.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <simdjson.h>
#include <nlohmann/json.hpp>

#include "chaos/base/text/words.h"
#include "chaos/tap/socket_io.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"

namespace roulette::chaos::tap {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kMaxIdBytes = 64;  // a longer one is kept as its hash
constexpr std::size_t kMaxListedCalls = 100;
constexpr std::size_t kMaxPlainMethodBytes = 64;
constexpr std::size_t kMinTransactionHex = 120;
constexpr std::size_t kMaxFastJsonBytes = 64 * 1024;  // simdjson keeps a multiple of this in memory

// What is kept of one call or one answer.
struct RpcEntry {
  std::string method, id, txid;
  std::vector<std::string> hex_params;  // that are long enough for a transaction
  bool object = false, has_method = false, has_id = false, failed = false;
  bool version_2 = false, marked = false;  // marked: it has `jsonrpc` or `params`
};

class RpcReader final : public nlohmann::json::json_sax_t {
 public:
  std::vector<RpcEntry> entries;
  bool batch = false, too_long = false;

  bool null() override { return scalar(false, ""); }
  bool boolean(bool value) override { return scalar(value, value ? "true" : "false"); }
  // 1, 1.0 and 1e0 are one id, and a server may round a large one.
  bool number_float(double value, const std::string&) override {
    if (!is_field("id")) return scalar(value != 0, "");
    std::array<char, 32> text{};  // the longest double has 24 characters
    const auto written = std::to_chars(text.data(), text.data() + text.size(), value);
    return scalar(value != 0, {text.data(), written.ptr});
  }
  bool number_integer(std::int64_t value) override {
    return number_float(static_cast<double>(value), "");
  }
  bool number_unsigned(std::uint64_t value) override {
    return number_float(static_cast<double>(value), "");
  }
  bool string(std::string& value) override { return on_string(value); }
  bool on_string(std::string_view value) {
    const bool in_result =
        depth_ == field_depth() + 1 && field_ == "result"sv && inner_ == "txid"sv;
    const std::string_view digits = value.substr(value.starts_with("0x"sv) ? 2 : 0);
    if ((is_field("result") || in_result) && array_from_hex<32>(digits))
      entries.back().txid = digits;
    if (field_ == "params"sv && value.size() >= kMinTransactionHex && value.size() % 2 == 0 &&
        consists_of(value, "0123456789abcdefABCDEF"))
      entries.back().hex_params.push_back(lower_case(value));
    if (is_field("jsonrpc")) entries.back().version_2 = value == "2.0"sv;
    if (is_field("method")) {
      entries.back().has_method = true;
      entries.back().method = value.substr(0, kMaxRpcMethodBytes + 1);
    }
    if (!is_field("id")) return scalar(!value.empty(), "");
    if (value.size() <= kMaxIdBytes) return scalar(true, "\"" + std::string(value));
    return scalar(true, "#" + std::to_string(std::hash<std::string_view>{}(value)));
  }
  bool binary(nlohmann::json::binary_t&) override { return false; }
  bool start_object(std::size_t) override {
    if (!scalar(true, "{")) return false;
    if (++depth_ == field_depth()) entries.back().object = true;
    return true;
  }
  bool start_array(std::size_t) override {
    if (depth_ == 0)
      batch = true;
    else if (!scalar(true, "["))
      return false;
    ++depth_;
    return true;
  }
  bool key(std::string& name) override { return on_key(name); }
  bool on_key(std::string_view name) {
    if (depth_ == field_depth() + 1) inner_ = name;
    if (depth_ != field_depth()) return true;
    field_ = name;
    inner_.clear();
    if (name == "jsonrpc"sv || name == "params"sv) entries.back().marked = true;
    return true;
  }
  bool end_object() override { return leave(); }
  bool end_array() override { return leave(); }
  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception&) override {
    return false;
  }

 private:
  [[nodiscard]] std::size_t field_depth() const { return batch ? 2 : 1; }
  [[nodiscard]] bool is_field(std::string_view name) const {
    return depth_ == field_depth() && field_ == name;
  }
  bool leave() {
    if (depth_-- == field_depth()) field_.clear();
    return true;
  }
  // The beginning of any value. Some servers write no error as false, 0 or "".
  bool scalar(bool truthy, std::string_view id) {
    if (depth_ + 1 == field_depth()) {
      too_long = entries.size() == kMaxBatchCalls;
      if (too_long) return false;
      entries.emplace_back();
    } else if (is_field("error")) {
      entries.back().failed = truthy;
    } else if (is_field("id")) {
      entries.back().has_id = true;
      entries.back().id = id;
    }
    return true;
  }

  std::size_t depth_ = 0;
  std::string field_, inner_;
};

// The parser limits the depth to 1024.
bool replay(simdjson::dom::element value, RpcReader& reader) {
  if (simdjson::dom::object object; value.get(object) == simdjson::SUCCESS) {
    bool more = reader.start_object(0);
    for (const auto [name, member] : object)
      more = more && reader.on_key(name) && replay(member, reader);
    return more && reader.end_object();
  }
  if (simdjson::dom::array array; value.get(array) == simdjson::SUCCESS) {
    bool more = reader.start_array(0);
    for (const simdjson::dom::element member : array) more = more && replay(member, reader);
    return more && reader.end_array();
  }
  if (value.is_string()) return reader.on_string(value.get_string().value_unsafe());
  if (value.is_bool()) return reader.boolean(value.get_bool().value_unsafe());
  if (value.is_null()) return reader.null();
  return reader.number_float(value.get_double().value_unsafe(), "");
}

// simdjson is faster, but reads all or nothing. The streaming parser also reports the calls before
// a syntax error, and accepts any depth and integers of more than 64 bits.
bool read_json(const std::string& body, RpcReader& reader) {
  static thread_local simdjson::dom::parser parser;
  simdjson::dom::element root;
  if (body.size() <= kMaxFastJsonBytes && parser.parse(body).get(root) == simdjson::SUCCESS)
    return replay(root, reader);
  return nlohmann::json::sax_parse(body, &reader);
}

// Records list methods between commas, and people read them on terminals.
bool is_usable_name(const std::string& name) {
  const auto control = [](unsigned char a, unsigned char b) { return a == 0xc2 && b < 0xa0; };
  return !name.empty() && name.size() <= kMaxRpcMethodBytes &&
         std::adjacent_find(name.begin(), name.end(), control) == name.end() &&
         std::ranges::none_of(name,
                              [](unsigned char c) { return c < ' ' || c == 0x7f || c == ','; });
}

// The body of a REST request may have a field `method`, too: "bank transfer".
bool is_call(const RpcEntry& entry) {
  return entry.has_method &&
         (entry.marked ||
          (entry.method.size() <= kMaxPlainMethodBytes &&
           std::ranges::all_of(entry.method, [](char c) { return c > ' ' && c < 0x7f; })));
}

bool is_blank(const std::string& body) {
  return body.find_first_not_of(" \t\r\n") == std::string::npos;
}

// Why the body, which may be JSON-RPC, cannot be read as such; empty if it was, or is something
// else.
std::string read_calls(const HttpSeen& request, RpcRequest& out) {
  if (!request.unread.empty()) return request.unread;
  RpcReader reader;
  const bool valid = read_json(request.body, reader);
  if (std::ranges::none_of(reader.entries, is_call)) return "";
  if (reader.too_long) return "a batch of more than " + std::to_string(kMaxBatchCalls) + " calls";
  if (!valid) return "a call that is not valid JSON";
  std::set<std::string_view> names;
  for (const RpcEntry& entry : reader.entries) {
    if (!is_call(entry)) continue;
    if (!is_usable_name(entry.method))
      return "a method name that is empty, has a comma or a control character, or is longer than " +
             std::to_string(kMaxRpcMethodBytes) + " bytes";
    names.insert(entry.method);
  }
  if (names.size() > kMaxBatchMethods)
    return "a batch of more than " + std::to_string(kMaxBatchMethods) + " different methods";
  for (const RpcEntry& entry : reader.entries) {
    const bool call = is_call(entry);
    out.calls.push_back(
        {call ? entry.method : "", entry.id, call && entry.version_2 && !entry.has_id});
    if (entry.method == "sendrawtransaction"sv || entry.method == "submitpackage"sv)
      out.transactions.insert(out.transactions.end(), entry.hex_params.begin(),
                              entry.hex_params.end());
  }
  return "";
}

// sendrawtransaction answers with a txid, `send` with an object that has one.
bool sends(const RpcCall& call) {
  return may_send_transaction(call.method);
}

// The calls and the answers of a batch that have one id, by their positions.
struct SameId {
  std::vector<std::size_t> calls, answers;
};

// For each call its answer, if that reports success. False: some call has no answer.
bool match_answers(const std::vector<RpcCall>& calls, const std::vector<RpcEntry>& answers,
                   std::vector<const RpcEntry*>& results) {
  static const RpcEntry kUnreported;  // HTTP has answered a notification, JSON-RPC does not
  const auto succeeded = [&](std::size_t i) { return answers[i].object && !answers[i].failed; };
  // HTTP says which call a single answer belongs to, whatever its id.
  if (calls.size() == 1 && answers.size() == 1) {
    if (succeeded(0)) results.front() = &answers.front();
    return true;
  }
  std::map<std::string_view, SameId> groups;
  for (std::size_t i = 0; i < calls.size(); ++i) groups[calls[i].id].calls.push_back(i);
  for (std::size_t i = 0; i < answers.size(); ++i) groups[answers[i].id].answers.push_back(i);
  bool complete = true;
  for (auto& [id, group] : groups) {
    // Bitcoin Core before version 28 answers notifications as well.
    if (group.calls.size() != group.answers.size()) {
      std::erase_if(group.calls, [&](std::size_t i) {
        if (calls[i].notification) results[i] = &kUnreported;
        return calls[i].notification;
      });
    }
    if (group.calls.size() != group.answers.size()) {
      complete = complete && group.calls.empty();
      continue;
    }
    // Only their order tells answers with one id apart. If some failed, that is not trusted for a
    // payment unless the answer has a txid.
    const bool mixed = !std::ranges::all_of(group.answers, succeeded);
    for (std::size_t i = 0; i < group.calls.size(); ++i) {
      const RpcEntry& answer = answers[group.answers[i]];
      if (succeeded(group.answers[i]) &&
          !(mixed && sends(calls[group.calls[i]]) && answer.txid.empty()))
        results[group.calls[i]] = &answer;
    }
  }
  return complete;
}

// The path of a JSON-RPC call is not recorded: it says nothing, and often holds an API key.
MessageNames route_of(const HttpSeen& request, bool recorded) {
  MessageNames names;
  const std::string_view path = path_of(request.target);
  if (path.size() > kMaxRouteBytes || !is_plain_word(request.verb)) return names;
  names.alias(request.verb + " " + std::string(path));
  if (const std::string shown = recorded ? recorded_path(path) : ""; !shown.empty())
    names.recorded = request.verb + " " + shown;
  return names;
}

// A message is recorded under the names of its request, also where it is not a point.
MessageNames names_of(const RpcRequest& request, std::vector<std::string> methods) {
  MessageNames names{std::move(methods), request.methods_text()};
  if (!request.route.recorded.empty()) list_name(names.recorded, request.route.recorded);
  if (!names.points.empty())
    names.points.insert(names.points.end(), request.route.points.begin(),
                        request.route.points.end());
  return names;
}

}  // namespace

std::vector<std::string> RpcRequest::methods() const {
  std::vector<std::string> names;
  names.reserve(calls.size() + route.points.size());  // callers append the route
  for (const RpcCall& call : calls) {
    if (!call.method.empty()) names.push_back(call.method);
  }
  return names;
}

std::string RpcRequest::methods_text() const {
  if (calls.size() == 1) return calls.front().method;
  std::string text;
  std::set<std::string> listed;
  for (const std::string& name : methods()) {
    if (listed.insert(name).second || calls.size() <= kMaxListedCalls)
      text += (text.empty() ? "" : ",") + name;
  }
  return text;
}

RpcRequest request_of(const HttpSeen& request) {
  RpcRequest out;
  out.long_polling = is_long_polling(request.target);
  out.unread = read_calls(request, out);
  out.rpc = !out.calls.empty();
  out.route = route_of(request, !out.rpc && out.unread.empty());
  if (out.rpc) return out;
  const std::string verb = lower_case(request.verb.substr(0, kMaxPlainMethodBytes));
  out.calls.push_back({is_word_of(verb, "-_") ? verb : "http", "", false});
  return out;
}

RpcAnswer answer_of(const RpcRequest& request, const HttpSeen& response) {
  RpcAnswer out;
  const std::vector<RpcCall>& calls = request.calls;
  if (!response.upgrades() && (response.status < 200 || response.status > 299)) return out;
  if (request.rpc && !response.unread.empty()) {
    out.unread = response.unread;
    return out;
  }
  const bool without_ids =
      std::ranges::all_of(calls, [](const RpcCall& call) { return call.id.empty(); });
  if (!request.rpc || (without_ids && is_blank(response.body))) {
    out.done = request.methods();
    return out;
  }
  RpcReader reader;
  if (!read_json(response.body, reader)) {
    out.unread = "an answer to a call that is not valid JSON";
    return out;
  }
  const std::vector<RpcEntry>& answers = reader.entries;
  if (!reader.batch && answers.front().failed) return out;  // also a batch refused as a whole
  std::vector<const RpcEntry*> results(calls.size());
  if (!match_answers(calls, answers, results))
    out.unread = "an answer to a batch whose ids are not those of its calls";
  out.done.reserve(calls.size() + request.route.points.size());
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (results[i] == nullptr || calls[i].method.empty()) continue;
    out.done.push_back(calls[i].method);
    if (out.txid.empty() && sends(calls[i])) out.txid = results[i]->txid;
  }
  return out;
}

RpcRequest frame_request(HttpSeen&& request, Framed& out) {
  RpcRequest asked = request_of(request);
  out.unread = asked.unread;
  MessageNames names = names_of(asked, asked.methods());
  if (asked.long_polling && out.unread.empty())
    out.unread = name_polled_events(request.body, names);
  out.complete(std::move(names), request.bytes, std::move(request.body));
  std::size_t room = kMaxTransactionHex;
  for (std::string& hex : std::exchange(asked.transactions, {})) {
    if (hex.size() > room) {
      out.message->transactions_omitted = true;
      continue;
    }
    room -= hex.size();
    out.message->transactions.push_back(std::move(hex));
  }
  return asked;
}

void frame_answer(const RpcRequest& request, HttpSeen&& response, Framed& out) {
  RpcAnswer answer = answer_of(request, response);
  out.unread = std::move(answer.unread);
  MessageNames names = names_of(request, std::move(answer.done));
  if (request.long_polling && !names.points.empty() && out.unread.empty())
    out.unread =
        response.unread.empty() ? name_polled_events(response.body, names) : response.unread;
  out.complete(std::move(names), response.bytes, std::move(response.body));
  out.message->status = response.status;
  out.message->txid = std::move(answer.txid);
}

}  // namespace roulette::chaos::tap
