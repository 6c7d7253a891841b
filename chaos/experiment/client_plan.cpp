// Reads a client plan and derives what may be repeated: see client_plan.h.
#include "chaos/experiment/client_plan.h"

#include <algorithm>
#include <utility>

#include "chaos/base/request/web_address.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/read_key.h"
#include "common/base/strings.h"

namespace roulette::chaos::experiment {
namespace {

JsonTests read_tests(const json& object, const char* key) {
  JsonTests out;
  const json tests = object.value(key, json::object());
  for (const auto& [pointer, value] : tests.items()) out[pointer] = value.dump();
  return out;
}

void read_answer_rules(const json& object, const char* key, AnswerRule::List list,
                       ClientPlan& out) {
  for (const json& entry : object.value(key, json::array())) {
    AnswerRule rule;
    rule.list = list;
    const json status = entry.is_object() ? entry.value("status", json(0)) : entry;
    rule.status = status >= 100 && status <= 599 ? status.get<int>() : 0;
    if (entry.is_object()) {
      rule.body = read_tests(entry, "body");
      for (const char* test : {kContainsTest, kTextTest}) {
        if (entry.contains(test)) rule.body[test] = entry.at(test).dump();
      }
      read_key(entry, "has", rule.has);
    }
    if (list == AnswerRule::List::Accepted) out.accepted.insert(rule.status);
    if (list == AnswerRule::List::Refused) out.refused.insert(rule.status);
    out.answer_rules.push_back(std::move(rule));
  }
}

SavedSource read_saved_source(const json& value) {
  if (value.is_string()) return {SavedSource::From::Body, value.text()};
  if (value.contains("header")) return {SavedSource::From::Header, value.at("header").text()};
  if (value.contains("cookie")) return {SavedSource::From::Cookie, value.at("cookie").text()};
  return {SavedSource::From::Link, value.at("link").text()};
}

// "{job}/approve" follows the saved link, and so is short for "/{job|link}/approve".
std::string with_link_as_path(const std::string& url) {
  const std::size_t end = url.find('}');
  if (!url.starts_with('{') || end == std::string::npos) return url;
  const std::string name = url.substr(1, end - 1);
  return is_word_of(name, "_") ? "/{" + name + kLinkFilter + url.substr(end) : url;
}

RequestStep read_step(const json& object) {
  RequestStep out;
  static_cast<RequestTemplate&>(out) = read_request(object);
  out.urls = object.value("urls", std::vector{out.url});
  out.url = out.urls.front();
  if (object.contains("url") == object.contains("urls"))
    out.url_defect = "write either `url` or, for several instances of the service, `urls`";
  const json save = object.value("save", json::object());
  for (const auto& [name, source] : save.items()) out.save[name] = read_saved_source(source);
  out.until = read_tests(object, "until");
  if (!out.until.empty() && !object.contains("method")) out.method = "GET";
  read_key(object, "every_ms", out.every_ms);
  read_key(object, "idempotent", out.idempotent);
  read_key(object, "redirects", out.redirects);
  return out;
}

bool is_on_server_of(const std::string& url, const RequestStep& first) {
  const Result<WebAddress> address = parse_web_address(url);
  return address && std::ranges::any_of(first.urls, [&](const std::string& other) {
           const Result<WebAddress> server = parse_web_address(other);
           return server && server->same_server(*address);
         });
}

// A later step or `status`. A URL that is only a path is on each server of the first step.
// Credentials go only to the servers that they were written for.
RequestStep read_follower(const json& object, const RequestStep& first) {
  RequestStep out = read_step(object);
  if (object.contains("url")) out.url = with_link_as_path(out.url);
  if (object.contains("url") && out.url.starts_with('/')) {
    out.urls.clear();
    for (const std::string& url : first.urls) {
      const Result<WebAddress> server = parse_web_address(url);
      out.urls.push_back(url.substr(0, server ? url.size() - server->rest.size() : 0) + out.url);
    }
    out.url = out.urls.front();
  }
  if (!object.contains("timeout_ms")) out.timeout_ms = first.timeout_ms;
  if (!std::ranges::all_of(out.urls, [&](const auto& url) { return is_on_server_of(url, first); }))
    return out;
  if (!object.contains("headers")) out.headers = first.headers;
  if (!object.contains("tls")) out.tls = first.tls;
  if (!object.contains("unix_socket")) out.unix_socket = first.unix_socket;
  if (!object.contains("http2")) out.http2 = first.http2;
  if (!object.contains("redirects")) out.redirects = first.redirects;
  return out;
}

// With the first step's Idempotency-Key, a service would replay the first step's response.
void drop_headers_of_operation(const OperationKind& operation, RequestStep& step) {
  std::erase_if(step.headers, [&](const auto& header) {
    return operation.placeholders.occur_in(header.second.value);
  });
}

void read_steps(const json& request, ClientPlan& out) {
  out.request = read_step(request);
  for (const json& object : request.value("then", json::array())) {
    RequestStep& step = out.then.emplace_back(read_follower(object, out.request));
    if (!object.contains("headers")) drop_headers_of_operation(out.operation, step);
  }
}

void read_driver(const json& object, ClientPlan& out) {
  DriverPlan& driver = out.driver.emplace();
  read_key(object, "command", driver.command);
  read_key(object, "timeout_ms", driver.timeout_ms);
  read_key(object, "idempotent", driver.idempotent);
  read_key(object, "start_within_s", driver.start_within_s);
  if (object.value("status", false))
    out.status = StatusTemplate{{}, {{"/state", "\"paid\""}}, {{"/state", "\"failed\""}}};
}

void read_status(const json& object, ClientPlan& out) {
  StatusTemplate& status = out.status.emplace();
  status.request = read_follower(object, out.request);
  status.request.method = object.value("method", object.contains("body") ? "POST" : "GET");
  if (status.request.method != "GET" && !object.contains("headers"))
    drop_headers_of_operation(out.operation, status.request);
  status.paid = read_tests(object, out.operation.done_key().c_str());
  status.failed = read_tests(object, "failed");
}

// Keys that the schema allows, and that would have no effect on this kind of operation.
std::optional<PlanDefect> ignored_key_defect(const json& object, const OperationKind& operation) {
  const bool by_driver = object.contains("driver");
  const std::string at = by_driver ? "/driver" : "/request";
  const json& first = object.at(at.substr(1));
  if (!operation.reads_signature && first.contains("signature"))
    return PlanDefect{at + "/signature", "only `signing` reads a signature: remove this key"};
  if (operation.harmless_to_repeat && first.value("status", false))
    return PlanDefect{at + "/status", "only a payment has a status: remove this key"};
  const json then = first.value("then", json::array());
  for (std::size_t i = 0; i <= then.size(); ++i) {
    const json& step = i == 0 ? first : then[i - 1];
    const std::string place = i == 0 ? at : at + "/then/" + std::to_string(i - 1);
    if (operation.harmless_to_repeat && !step.value("idempotent", true))
      return PlanDefect{
          place + "/idempotent",
          "a " + operation.noun + " that fails is always sent again: remove this key"};
    if (step.contains("every_ms") && !step.contains("until"))
      return PlanDefect{place + "/every_ms",
                        "only a step with `until` is polled: add `until`, or remove `every_ms`"};
  }
  return std::nullopt;
}

std::optional<PlanDefect> keys_defect(const json& object, const OperationKind& operation) {
  if (object.contains("request") == object.contains("driver"))
    return PlanDefect{"", "write either `request` (HTTP) or `driver` (a program of yours)"};
  if (auto defect = ignored_key_defect(object, operation)) return defect;
  if (object.contains("request")) return std::nullopt;
  for (const std::string key : {"accepted", "refused", "unknown"}) {
    if (object.contains(key))
      return PlanDefect{"/" + key, "a driver reports each outcome itself: remove `" + key + "`"};
  }
  if (!object.contains("status")) return std::nullopt;
  if (operation.reads_signature)
    return PlanDefect{"/status", "a driver follows its jobs itself: remove `status`"};
  return PlanDefect{"/status",
                    "a driver reports the state itself: remove `status`, and write `status: true` "
                    "under `driver`"};
}

}  // namespace

const RequestStep& ClientPlan::step(std::size_t index) const {
  return index == 0 ? request : then.at(index - 1);
}

bool ClientPlan::uses(const std::string& placeholder) const {
  const auto has = [&](const RequestStep& one) { return one.uses(placeholder); };
  return driver || has(request) || std::ranges::any_of(then, has);
}

bool ClientPlan::follows(const std::string& saved_name) const {
  const auto has = [&](const RequestStep& one) { return one.uses(saved_name + kLinkFilter); };
  return std::ranges::any_of(then, has) || (status && has(status->request));
}

bool ClientPlan::describes_operation(std::size_t index) const {
  return std::ranges::any_of(operation.placeholders.names, [&](const std::string& name) {
    return name != "id" && step(index).uses(name);
  });
}

bool ClientPlan::can_repeat(std::size_t index) const {
  if (operation.harmless_to_repeat) return true;
  if (driver) return driver->idempotent;
  const RequestStep& one = step(index);
  if (one.idempotent) return *one.idempotent;
  if (one.uses("id")) return true;
  if (describes_operation(index)) return false;
  // What remains is safe if it reads, precedes the operation (a login), or addresses an object
  // that was created for this operation. A query is an argument, like a body: with
  // `/payouts?quote={quote}`, each request may create a payout. A link may have such a query.
  const std::string path = one.url.substr(0, one.url.find('?'));
  bool under_way = false, addresses_object = false;
  for (std::size_t i = 0; i < index; ++i) {
    under_way = under_way || describes_operation(i);
    for (const auto& [name, source] : step(i).save) {
      addresses_object = addresses_object || (under_way && has_placeholder(path, name) &&
                                              !has_placeholder(path, name + kLinkFilter));
    }
  }
  return one.method == "GET" || !under_way || addresses_object;
}

bool ClientPlan::can_duplicate() const {
  if (operation.harmless_to_repeat || driver) return can_repeat(0);
  // Without {id}, two attempts would create two objects, and both would be approved.
  for (std::size_t i = 0; i < steps(); ++i) {
    if (!can_repeat(i) || (describes_operation(i) && !step(i).uses("id"))) return false;
  }
  return true;
}

ClientPlan read_client_plan(const json& object, OperationKind operation) {
  ClientPlan out;
  out.operation = std::move(operation);
  out.keys_defect = keys_defect(object, out.operation);
  if (object.contains("request")) read_steps(object.at("request"), out);
  if (object.contains("driver")) read_driver(object.at("driver"), out);
  if (object.contains("status")) read_status(object.at("status"), out);
  read_answer_rules(object, "accepted", AnswerRule::List::Accepted, out);
  read_answer_rules(object, "refused", AnswerRule::List::Refused, out);
  read_answer_rules(object, "unknown", AnswerRule::List::Unknown, out);
  return out;
}

std::vector<std::string> endpoint_names(const ClientPlan& plan) {
  if (plan.request.urls.size() <= 1) return {"service"};
  std::vector<std::string> out;
  for (std::size_t i = 1; i <= plan.request.urls.size(); ++i)
    out.push_back("service-" + std::to_string(i));
  return out;
}

std::string client_in_words(const ClientPlan& plan) {
  if (plan.driver) return "the driver " + joined(plan.driver->command, " ");
  const auto without_query = [](const std::string& url) { return url.substr(0, url.find('?')); };
  return plan.request.method + " " + joined(plan.request.urls, ", ", without_query);
}

}  // namespace roulette::chaos::experiment
