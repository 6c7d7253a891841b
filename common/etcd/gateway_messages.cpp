// See gateway_messages.h.
#include "common/etcd/gateway_messages.h"

#include <cstdint>
#include <optional>

#include "common/base/base64.h"
#include "common/base/whole_number.h"
#include "common/json/json.h"

namespace roulette::etcd_api {
namespace {

Error corrupt(const std::string& what) {
  return {ErrorKind::Corrupt, "etcd: " + what};
}

// ---- writing ----

void put_bytes(json& object, const char* name, const std::string& bytes) {
  if (!bytes.empty()) object[name] = encode_base64(as_bytes(bytes));
}

json written(const RequestOp& op) {
  json out = json::object();
  if (op.has_put()) {
    json& put = out["request_put"] = json::object();
    put_bytes(put, "key", op.put().key());
    put_bytes(put, "value", op.put().value());
  } else {
    json& range = out["request_delete_range"] = json::object();
    put_bytes(range, "key", op.delete_range().key());
    put_bytes(range, "range_end", op.delete_range().range_end());
  }
  return out;
}

json written(const Compare& compare) {
  json out = {{"result", compare.result() == Compare::GREATER ? "GREATER" : "EQUAL"}};
  put_bytes(out, "key", compare.key());
  if (compare.has_mod_revision()) {
    out["target"] = "MOD";
    out["mod_revision"] = std::to_string(compare.mod_revision());
  } else {
    out["target"] = "CREATE";
    out["create_revision"] = std::to_string(compare.create_revision());
  }
  return out;
}

// ---- reading ----

const json* member(const json& object, const char* name) {
  if (!object.is_object()) return nullptr;
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

// Reads members of one object; remembers whether one was no such thing.
class Reader {
 public:
  explicit Reader(const json& object) : object_(object) {}

  template <class T>
  T number(const char* name) {
    const json* value = member(object_, name);
    if (value == nullptr) return 0;
    if (value->is_number_unsigned()) return value->get<T>();
    if (value->is_string()) {
      const Result<T> read = read_whole_number<T>(value->text());
      if (read) return *read;
    }
    wrong_ = name;
    return 0;
  }
  std::string bytes(const char* name) {
    const json* value = member(object_, name);
    if (value == nullptr) return {};
    if (value->is_string()) {
      const auto read = decode_base64(value->text());
      if (read) return {read->begin(), read->end()};
    }
    wrong_ = name;
    return {};
  }
  bool flag(const char* name) {
    const json* value = member(object_, name);
    if (value == nullptr) return false;
    if (!value->is_boolean()) wrong_ = name;
    return value->is_boolean() && value->get<bool>();
  }
  // An empty one where it is left out.
  const json& list(const char* name) {
    static const json none = json::array();
    const json* value = member(object_, name);
    if (value == nullptr || value->is_array()) return value == nullptr ? none : *value;
    wrong_ = name;
    return none;
  }
  [[nodiscard]] Status end() const {
    if (wrong_ == nullptr) return {};
    return corrupt(std::string("`") + wrong_ + "` does not parse");
  }

 private:
  const json& object_;
  const char* wrong_ = nullptr;
};

Status read(const json& from, KeyValue& out) {
  Reader reader(from);
  out.set_key(reader.bytes("key"));
  out.set_value(reader.bytes("value"));
  out.set_mod_revision(reader.number<std::int64_t>("mod_revision"));
  return reader.end();
}

Status read_header(const json& from, ResponseHeader& out) {
  const json* header = member(from, "header");
  if (header == nullptr) return corrupt("the response has no header");
  Reader reader(*header);
  out.set_cluster_id(reader.number<std::uint64_t>("cluster_id"));
  out.set_member_id(reader.number<std::uint64_t>("member_id"));
  out.set_revision(reader.number<std::int64_t>("revision"));
  return reader.end();
}

// The object in `text`, with its header.
template <class Answer>
Result<json> open(std::string_view text, Answer& out) {
  json parsed = json::parse(text, nullptr, false);
  if (!parsed.is_object()) return corrupt("the response is not a JSON object");
  if (const Status header = read_header(parsed, *out.mutable_header()); !header)
    return header.error();
  return parsed;
}

}  // namespace

std::string to_json(const RangeRequest& request) {
  json out = json::object();
  put_bytes(out, "key", request.key());
  put_bytes(out, "range_end", request.range_end());
  if (request.limit() > 0) out["limit"] = std::to_string(request.limit());
  if (request.keys_only()) out["keys_only"] = true;
  if (request.order() != RangeRequest::ANY) {
    out["sort_target"] = "KEY";
    out["sort_order"] = request.order() == RangeRequest::DESCENDING ? "DESCEND" : "ASCEND";
  }
  return out.dump();
}

std::string to_json(const TxnRequest& request) {
  json out = {{"compare", json::array()}, {"success", json::array()}};
  for (const Compare& compare : request.compare()) out["compare"].push_back(written(compare));
  for (const RequestOp& op : request.success()) out["success"].push_back(written(op));
  return out.dump();
}

std::string to_json(const CompactionRequest& request) {
  return json{{"revision", std::to_string(request.revision())}}.dump();
}

std::string to_json(const WatchRequest& request) {
  json create = json::object();
  put_bytes(create, "key", request.create().key());
  put_bytes(create, "range_end", request.create().range_end());
  create["start_revision"] = std::to_string(request.create().start_revision());
  return json{{"create_request", std::move(create)}}.dump();
}

std::string to_json(const StatusRequest&) {
  return "{}";
}

Status from_json(std::string_view text, RangeResponse& out) {
  const auto parsed = open(text, out);
  if (!parsed) return parsed.error();
  Reader reader(*parsed);
  out.set_more(reader.flag("more"));
  for (const json& kv : reader.list("kvs"))
    if (const Status one = read(kv, *out.add_kvs()); !one) return one;
  return reader.end();
}

Status from_json(std::string_view text, TxnResponse& out) {
  const auto parsed = open(text, out);
  if (!parsed) return parsed.error();
  Reader reader(*parsed);
  out.set_succeeded(reader.flag("succeeded"));
  return reader.end();
}

Status from_json(std::string_view text, CompactionResponse& out) {
  const auto parsed = open(text, out);
  return parsed ? Status() : Status(parsed.error());
}

Status from_json(std::string_view text, StatusResponse& out) {
  const auto parsed = open(text, out);
  if (!parsed) return parsed.error();
  Reader reader(*parsed);
  out.set_leader(reader.number<std::uint64_t>("leader"));
  if (const json* version = member(*parsed, "version"); version && version->is_string())
    out.set_version(version->get<std::string>());
  out.set_db_size(reader.number<std::int64_t>("dbSize"));
  out.set_db_size_in_use(reader.number<std::int64_t>("dbSizeInUse"));
  out.set_is_learner(reader.flag("isLearner"));
  for (const json& error : reader.list("errors"))
    out.add_errors(error.is_string() ? error.get<std::string>() : error.dump());
  return reader.end();
}

Result<std::string> version_from_json(std::string_view text) {
  const json parsed = json::parse(text, nullptr, false);
  const json* version = member(parsed, "etcdserver");
  if (version == nullptr || !version->is_string()) return corrupt("/version returned no version");
  return version->get<std::string>();
}

Status from_json(std::string_view text, WatchResponse& out) {
  const json parsed = json::parse(text, nullptr, false);
  if (const json* error = member(parsed, "error")) {
    out.set_canceled(true);
    out.set_cancel_reason(error->dump());
    return {};
  }
  const json* result = member(parsed, "result");
  if (result == nullptr) return corrupt("a watch line without result");
  if (const Status header = read_header(*result, *out.mutable_header()); !header) return header;
  Reader reader(*result);
  out.set_created(reader.flag("created"));
  out.set_canceled(reader.flag("canceled"));
  out.set_compact_revision(reader.number<std::int64_t>("compact_revision"));
  if (const json* reason = member(*result, "cancel_reason"); reason && reason->is_string())
    out.set_cancel_reason(reason->get<std::string>());
  for (const json& event : reader.list("events")) {
    Event& added = *out.add_events();
    const json* type = member(event, "type");
    if (type != nullptr && *type != "PUT") added.set_type(Event::DELETE);
    const json* kv = member(event, "kv");
    if (kv == nullptr) return corrupt("an event without key and value");
    if (const Status one = read(*kv, *added.mutable_kv()); !one) return one;
  }
  return reader.end();
}

}  // namespace roulette::etcd_api
