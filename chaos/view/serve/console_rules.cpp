// Acts under a governance folder's rules, asked for and signed in a browser: see rules.h.
#include <ctime>

#include "chaos/base/text/masks.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/chosen_plan.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/view/serve/answers.h"
#include "chaos/view/serve/console.h"
#include "common/base/json_text.h"

namespace roulette::chaos::view::serve {
namespace {

using Json = ordered_json;
using runtime::HttpRequest;
using runtime::HttpResponder;
using runtime::HttpResponse;

constexpr std::int64_t kPlanWindowS = 24 * 3600;

Error wrong(const std::string& what) {
  return Error{ErrorKind::Usage, what};
}

HttpResponse refused(const Error& error) {
  if (error.kind == ErrorKind::Usage)
    return problem(400, "bad-request", "Invalid request", error.message);
  return problem(409, "refused", "Refused by governance", error.message);
}

Rules::Act with_reason(std::string_view name, const std::string& reason) {
  return {name, evidence::govern::fixed_facts({{"reason", reason}})};
}

HttpResponse no_rules() {
  return problem(404, "no-rules", "Governance is off",
                 "start the server with `roulette serve --govern FOLDER`");
}

}  // namespace

// Empty: he may. What changes something is refused to all: it has to be signed.
std::string Console::refusal(ApiOperation operation, const evidence::govern::Person* who) {
  switch (operation) {
    case ApiOperation::QueueRun:
    case ApiOperation::StopJob:
    case ApiOperation::StopRun:
      return "with governance you must sign this action: request it with POST /v1/rules/drafts";
    case ApiOperation::MakeBundle:
    case ApiOperation::MakeReport:
    case ApiOperation::GetBundle:
    case ApiOperation::GetReport:
    case ApiOperation::GetExplorationReport:
    case ApiOperation::GetExplanation:
    case ApiOperation::GetLog:
      if (who != nullptr && who->role != evidence::govern::Role::Viewer) return "";
      return "only operators, approvers and auditors may read this: sign in with your key";
    default:
      return "";
  }
}

void Console::sign_in(const Found& found, const HttpRequest& request,
                      const HttpResponder& respond) {
  if (!rules_) return respond(no_rules());
  if (found.operation == ApiOperation::AskChallenge)
    return respond(json_answer({{"challenge", access_->make_challenge(loop_.now())}}));
  const Json given = parse_shallow<Json>(request.body);
  const auto key = array_from_hex<32>(string_member(given, "public_key"));
  const auto signature = from_hex(string_member(given, "signature"));
  if (const Status read = rules_->look(); !read) return respond(refused(read.error()));
  const evidence::govern::Person* who = rules_->person(key);
  const auto cookie = who != nullptr && signature
                          ? access_->open_by_key(request, string_member(given, "challenge"), *key,
                                                 *signature, loop_.now())
                          : std::nullopt;
  if (!cookie)
    return respond(problem(401, "not-signed-in", "Sign-in failed",
                           "the key is not registered in the governance folder, or the challenge "
                           "has expired: check the key and try again"));
  runtime::HttpResponse response =
      json_answer({{"name", who->name}, {"role", evidence::govern::role_word(who->role)}});
  response.headers.emplace_back("Set-Cookie", *cookie);
  respond(std::move(response));
}

void Console::operate_on_rules(const Found& found, const HttpRequest& request,
                               const HttpResponder& respond) {
  if (!rules_) {
    if (found.operation == ApiOperation::GetRules)
      return respond(json_answer({{"governed", false}}));
    return respond(no_rules());
  }
  const Json given = parse_shallow<Json>(request.body);
  if (found.operation == ApiOperation::PullLever) return pull_lever(given, respond);
  if (const Status read = rules_->look(); !read) return respond(refused(read.error()));
  const auto key = access_->key_of(request);
  const evidence::govern::Person* who = rules_->person(key);
  if (found.operation == ApiOperation::GetRules) return respond(json_answer(rules_->as_json(who)));
  if (found.operation == ApiOperation::GetLog) return respond(json_answer(rules_->log_json()));
  if (who == nullptr)
    return respond(problem(403, "no-role", "You have no role", "sign in with your key"));
  if (found.operation == ApiOperation::SignAct) {
    const auto signature = from_hex(string_member(given, "signature"));
    const Result<Json> done =
        signature ? rules_->carry_out(*key, string_member(given, "text"), *signature, loop_.now())
                  : wrong("the signature must be 128 hex digits");
    return respond(done ? json_answer(*done, 201) : refused(done.error()));
  }
  std::string shown;
  Result<Rules::Act> act = act_of(given, who->name, shown);
  if (!act) return respond(refused(act.error()));
  // A lever that only its file tells of is written down first.
  const bool first = act->name == evidence::govern::acts::kLeverFound;
  const auto text = rules_->draft(*key, std::move(act).value(), loop_.now());
  if (!text) return respond(refused(text.error()));
  respond(json_answer({{"text", *text}, {"shown", shown}, {"then_again", first}}, 201));
}

// Before anything is read, signed or asked: whoever came in may, with a role or without.
void Console::pull_lever(const Json& given, const HttpResponder& respond) {
  const auto engaged = evidence::govern::engage_lever({rules_->folder(), nullptr, {}},
                                                      string_member(given, "reason"));
  if (!engaged) return respond(refused(engaged.error()));
  respond(json_answer({{"engaged", true}, {"was_engaged", engaged->was_engaged}}));
}

Result<Rules::Act> Console::act_of(const Json& given, const std::string& who, std::string& shown) {
  const std::string act = string_member(given, "act"),
                    reason = evidence::govern::reason_line(string_member(given, "reason"));
  if (act == evidence::govern::acts::kOrdered || act == evidence::govern::acts::kPlanned)
    return run_act(given);
  if (act == evidence::govern::acts::kStopped) return stop_act(given, who);
  if (act == evidence::govern::acts::kApproved)
    return approval(unsigned_member(given, "plan"), shown);
  if (act == evidence::govern::acts::kPeopleAgreed) {
    const std::uint64_t which = unsigned_member(given, "proposal");
    return Rules::Act{
        evidence::govern::acts::kPeopleAgreed,
        [which](const evidence::govern::GovernanceState& state) -> Result<json> {
          const auto found = state.proposals().find(which);
          if (found == state.proposals().end())
            return Error{ErrorKind::Refused, "there is no such proposal"};
          return json{{"proposal", which}, {"proposal_hash", to_hex(found->second.hash)}};
        }};
  }
  if (act == evidence::govern::acts::kLeverEngaged) {
    Rules::Act engage = with_reason(evidence::govern::acts::kLeverEngaged, reason);
    engage.within = [this, reason]() -> Status {
      const auto engaged = evidence::govern::engage_lever({rules_->folder(), nullptr, {}}, reason);
      return engaged ? Status{} : engaged.error();
    };
    return engage;
  }
  if (act != evidence::govern::acts::kLeverReleased)
    return wrong("unknown act '" + act + "': openapi.json lists the valid ones");
  const auto says = evidence::govern::lever_says(rules_->folder());
  if (says && !rules_->state().lever())
    return with_reason(evidence::govern::acts::kLeverFound, *says);
  Rules::Act release = with_reason(evidence::govern::acts::kLeverReleased, reason);
  release.within = [this] { return evidence::govern::remove_lever(rules_->folder()); };
  return release;
}

Result<Rules::Act> Console::approval(std::uint64_t which, std::string& shown) {
  const auto& plans = rules_->state().plans();
  const auto plan = plans.find(which);
  if (plan == plans.end()) return wrong("there is no plan " + std::to_string(which));
  const Result<std::string> schedule = options_.deeds.check(plan->second.facts);
  if (!schedule) return schedule.error();
  shown = unmasked(evidence::govern::plan_sentence(plan->second.facts)) + "\n" + *schedule;
  return Rules::Act{
      evidence::govern::acts::kApproved,
      evidence::govern::fixed_facts({{"plan", which}, {"plan_hash", to_hex(plan->second.hash)}})};
}

// Asking for approval of a run, or for the run itself.
Result<Rules::Act> Console::run_act(const Json& given) {
  if (const auto says = evidence::govern::lever_says(rules_->folder()))
    return Error{ErrorKind::Refused, "the lever is engaged: " + *says};
  Result<RunOrder> order = ordered_run(given);
  if (!order) return order.error();
  Result<json> deed = options_.deeds.of(*order);
  if (!deed) return deed.error();
  if (string_member(given, "act") == evidence::govern::acts::kPlanned) {
    const std::int64_t now = std::time(nullptr);
    deed->update({{"from", now}, {"until", now + kPlanWindowS}});
    return Rules::Act{evidence::govern::acts::kPlanned, evidence::govern::fixed_facts(*deed)};
  }
  // Nobody's key is here, and the run has entries to sign when its operator may be gone.
  Secret<32> seed;
  entropy_.fill({seed.data(), seed.size()});
  auto key = crypto::Ed25519Key::from_seed(std::move(seed));
  if (!key) return key.error();
  const auto pem = crypto::private_key_pem(*key);
  if (!pem) return pem.error();
  const std::string public_key = to_hex(key->public_key());
  return Rules::Act{
      evidence::govern::acts::kOrdered,
      [deed = *deed, public_key](const evidence::govern::GovernanceState& state) -> Result<json> {
        if (const std::string why = evidence::govern::run_defect(state, deed, std::time(nullptr));
            !why.empty())
          return Error{ErrorKind::Refused, why};
        json facts = deed;
        facts["key"] = public_key;
        return facts;
      },
      {},
      [this, order = std::move(order).value(), pem = *pem](std::uint64_t entry) -> Result<Json> {
        RunOrder run = order;
        run.order = entry;
        const auto number = work_->queue_ordered(std::move(run), rules_->folder(), pem);
        if (!number) return number.error();
        return Json{{"number", *number}};
      }};
}

// Of a run that waits here or is under way, by who ordered it; all others have the lever.
Result<Rules::Act> Console::stop_act(const Json& given, const std::string& who) {
  const std::uint64_t job = unsigned_member(given, "job") != 0
                                ? unsigned_member(given, "job")
                                : work_->job_of(string_member(given, "run"));
  const std::uint64_t order = work_->order_of(job);
  if (order == 0)
    return Error{ErrorKind::Refused,
                 "the run has ended or was started elsewhere: stop it there, or engage the lever"};
  const auto& orders = rules_->state().orders();
  if (const auto found = orders.find(order); found != orders.end() && found->second.by != who)
    return Error{ErrorKind::Refused,
                 "this is " + found->second.by + "'s run: to stop it, engage the lever"};
  json facts{{evidence::govern::kWithdrawn, order}};
  for (const auto& [number, run] : rules_->state().runs())
    if (run.order == order) facts = {{"run", number}};
  facts["why"] = "stopped from the live page";
  return Rules::Act{evidence::govern::acts::kStopped,
                    evidence::govern::fixed_facts(facts),
                    {},
                    [this, job](std::uint64_t) -> Result<Json> {
                      return Json{{"stopped", work_->stop(job)}};
                    }};
}

}  // namespace roulette::chaos::view::serve
