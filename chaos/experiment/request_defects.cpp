// What can be wrong with a client plan: see client_plan.h.
#include <algorithm>

#include "chaos/base/request/web_address.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/client_plan.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

using Found = std::optional<PlanDefect>;

std::string list_name(const AnswerRule& rule) {
  if (rule.list == AnswerRule::List::Unknown) return "unknown";
  return rule.list == AnswerRule::List::Accepted ? "accepted" : "refused";
}

std::string place_of_step(const std::string& at, std::size_t index) {
  return at + "/request" + (index == 0 ? "" : "/then/" + std::to_string(index - 1));
}

// The workload's, and those that the steps before `index` save.
Placeholders known_at(const ClientPlan& plan, std::size_t index) {
  Placeholders out = plan.operation.placeholders;
  for (std::size_t i = 0; i < index; ++i) {
    for (const auto& [name, source] : plan.step(i).save) {
      out.names.push_back(name);
      out.numbers.push_back(name);
      out.saved.push_back(name);
    }
  }
  return out;
}

// `check` for each of the step's URLs.
Found each_url(const RequestStep& step, const std::string& at, const Placeholders& known,
               Found (*check)(const RequestTemplate&, const std::string&, const Placeholders&)) {
  RequestTemplate one = static_cast<const RequestTemplate&>(step);
  for (std::size_t i = 0; i < step.urls.size(); ++i) {
    one.url = step.urls[i];
    Found defect = check(one, at, known);
    if (!defect) continue;
    if (step.urls.size() > 1 && defect->pointer == at + "/url")
      defect->pointer += "s/" + std::to_string(i);
    return defect;
  }
  return std::nullopt;
}

Found pointer_defect(const std::string& pointer, const std::string& at) {
  try {
    (void)json::json_pointer(pointer);
  } catch (const json::exception&) {
    return PlanDefect{at, "'" + pointer +
                              "' is not a JSON pointer: write /state for the field 'state' of the "
                              "response"};
  }
  return std::nullopt;
}

Found tests_defect(const JsonTests& tests, const std::string& at) {
  for (const auto& [key, value] : tests) {
    if (key != kContainsTest && key != kTextTest) {
      if (Found defect = pointer_defect(key, at)) return defect;
    } else if (!value.starts_with('"') || value == "\"\"") {
      return PlanDefect{at, "`" + key + "` needs a text in quotes that is not empty"};
    }
  }
  return std::nullopt;
}

Found answer_rule_defect(const AnswerRule& rule, const std::vector<AnswerRule>& all,
                         const std::string& at) {
  if (rule.status == 0)
    return PlanDefect{at,
                      "each entry needs an HTTP status from 100 to 599: write 200, or "
                      "{status: 200, body: {/ok: true}}"};
  for (const AnswerRule& other : all) {
    if (other.list < rule.list && other.status == rule.status && other.body == rule.body &&
        other.has == rule.has)
      return PlanDefect{at, "HTTP " + std::to_string(rule.status) + " is both " + list_name(other) +
                                " and " + list_name(rule)};
  }
  for (const std::string& pointer : rule.has) {
    if (Found defect = pointer_defect(pointer, at)) return defect;
  }
  return tests_defect(rule.body, at);
}

Found redirects_defect(const RequestStep& step, const std::string& at) {
  if (!step.redirects.empty() && !step.unix_socket.empty())
    return PlanDefect{at, "a request to a `unix_socket` cannot be redirected: remove `redirects`"};
  for (const std::string& server : step.redirects) {
    const Result<WebAddress> address = parse_web_address(server);
    if (!address) return PlanDefect{at, address.error().message};
    if (!address->rest.empty() && address->rest != "/")
      return PlanDefect{at, "list servers without a path, such as https://b.test:8200"};
  }
  return std::nullopt;
}

Found urls_defect(const RequestStep& step, const std::string& at, const Placeholders& known) {
  if (!step.url_defect.empty()) return PlanDefect{at, step.url_defect};
  if (Found defect = redirects_defect(step, at + "/redirects")) return defect;
  if (Found defect = each_url(step, at, known, request_defect)) return defect;
  for (const std::string& name : known.names) {
    const auto differs = [&](const std::string& url) {
      return has_placeholder(url, name) != has_placeholder(step.url, name);
    };
    if (std::ranges::any_of(step.urls, differs))
      return PlanDefect{at + "/urls", "only some of the URLs have {" + name + "}: add it to all"};
  }
  return std::nullopt;
}

Found save_defect(const RequestStep& step, const std::string& at, const Placeholders& known) {
  for (const auto& [name, source] : step.save) {
    if (!is_word_of(name, "_"))
      return PlanDefect{at, "the name of a saved value may have only letters, digits and '_'"};
    if (known.has("{" + name + "}"))
      return PlanDefect{at, "{" + name +
                                "} already has a value: save it under another name, such as " +
                                "server_" + name};
    if (source.from != SavedSource::From::Body) continue;
    if (Found defect = pointer_defect(source.name, at)) {
      defect->what += ", or {header: NAME} for a header";
      return defect;
    }
  }
  return std::nullopt;
}

Found step_defect(const ClientPlan& plan, std::size_t index, const std::string& at) {
  const RequestStep& step = plan.step(index);
  const Placeholders known = known_at(plan, index);
  if (Found defect = urls_defect(step, at, known)) return defect;
  if (step.urls.size() > 1 && step.urls.size() != plan.request.urls.size())
    return PlanDefect{at + "/urls",
                      "a later step needs one URL for each URL of the request: write as many, or "
                      "only a path, as in `url: /jobs/{job}`"};
  if (Found defect = save_defect(step, at + "/save", known)) return defect;
  if (!step.until.empty() && !plan.can_repeat(index))
    return PlanDefect{
        at + "/until",
        "`until` repeats this step, which could " + plan.operation.name +
            " twice: poll with GET, or write `idempotent: true` if the step only reads"};
  return tests_defect(step.until, at + "/until");
}

// It is sent many times, so it must not be able to cause the operation.
Found status_post_defect(const ClientPlan& plan, const RequestStep& query, const std::string& at) {
  if (query.method == "GET") {
    if (query.body.empty()) return std::nullopt;
    return PlanDefect{at + "/method", "a GET has no body: write `method: POST`"};
  }
  for (const std::string& name : plan.operation.placeholders.names) {
    if (name != "id" && query.uses(name))
      return PlanDefect{at, "with {" + name + "}, this POST could " + plan.operation.name +
                                " again: name the order only by {id} or a value from `save`"};
  }
  for (const RequestStep& step : plan.then) {
    if (step.until.empty() && step.method == query.method && step.url == query.url &&
        step.body == query.body)
      return PlanDefect{at, "this POST repeats a step of the request: it must only read"};
  }
  return std::nullopt;
}

Found status_defect(const ClientPlan& plan, const StatusTemplate& status, const std::string& at) {
  const Placeholders known = known_at(plan, plan.steps());
  if (Found defect = urls_defect(status.request, at, known)) return defect;
  const auto identifies = [&](const std::string& name) {
    if (plan.operation.placeholders.has("{" + name + "}"))
      return name == "id" && status.request.uses(name);
    return has_placeholder(status.request.url + status.request.body, name);
  };
  if (Found defect = status_post_defect(plan, status.request, at)) return defect;
  if (std::ranges::none_of(known.names, identifies))
    return PlanDefect{at,
                      "the URL does not identify the order: put {id} or a value from `save` in it, "
                      "or in `body`"};
  if (status.paid == status.failed)
    return PlanDefect{at, "`" + plan.operation.done_key() +
                              "` and `failed` are the same: give each its own values"};
  if (Found defect = tests_defect(status.paid, at + "/" + plan.operation.done_key())) return defect;
  return tests_defect(status.failed, at + "/failed");
}

Found placeholder_in_tests(const JsonTests& tests, const std::string& at,
                           const Placeholders& known) {
  for (const auto& [pointer, value] : tests) {
    if (known.occur_in(pointer + value))
      return PlanDefect{at, "placeholders are filled in requests only: " + pointer +
                                " of a response is compared with the value as it is written"};
  }
  return std::nullopt;
}

}  // namespace

std::optional<PlanDefect> client_defect(const ClientPlan& plan, const std::string& at) {
  if (plan.keys_defect) return PlanDefect{at + plan.keys_defect->pointer, plan.keys_defect->what};
  if (plan.driver) return std::nullopt;
  for (std::size_t i = 0; i < plan.steps(); ++i) {
    if (Found defect = step_defect(plan, i, place_of_step(at, i))) return defect;
  }
  for (const AnswerRule& rule : plan.answer_rules) {
    if (Found defect = answer_rule_defect(rule, plan.answer_rules, at + "/" + list_name(rule)))
      return defect;
  }
  return plan.status ? status_defect(plan, *plan.status, at + "/status") : std::nullopt;
}

std::optional<PlanDefect> client_sending_defect(const ClientPlan& plan, const std::string& at) {
  if (plan.driver) return std::nullopt;
  const Placeholders all = known_at(plan, plan.steps());
  for (std::size_t i = 0; i < plan.steps(); ++i) {
    const std::string place = place_of_step(at, i);
    if (Found defect = each_url(plan.step(i), place, known_at(plan, i), sending_defect))
      return defect;
    if (Found defect = placeholder_in_tests(plan.step(i).until, place + "/until", all))
      return defect;
  }
  for (const AnswerRule& rule : plan.answer_rules) {
    if (Found defect = placeholder_in_tests(rule.body, at + "/" + list_name(rule), all))
      return defect;
  }
  if (!plan.status) return std::nullopt;
  const std::string place = at + "/status";
  if (Found defect = each_url(plan.status->request, place, all, sending_defect)) return defect;
  if (Found defect =
          placeholder_in_tests(plan.status->paid, place + "/" + plan.operation.done_key(), all))
    return defect;
  return placeholder_in_tests(plan.status->failed, place + "/failed", all);
}

}  // namespace roulette::chaos::experiment
