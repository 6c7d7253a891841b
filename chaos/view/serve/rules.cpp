// See rules.h.
#include "chaos/view/serve/rules.h"

#include <algorithm>
#include <ctime>

#include <sys/stat.h>

#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/people_change.h"
#include "chaos/evidence/govern/plan_facts.h"

namespace roulette::chaos::view::serve {
namespace {

using Json = ordered_json;

std::string stamp(const std::filesystem::path& file) {
  struct stat facts {};
  if (::stat(file.c_str(), &facts) != 0) return "";
  return std::to_string(facts.st_size) + " " + std::to_string(facts.st_ino) + " " +
         std::to_string(facts.st_mtim.tv_sec) + "." + std::to_string(facts.st_mtim.tv_nsec);
}

Json lever_json(const std::filesystem::path& folder,
                const evidence::govern::GovernanceState& state) {
  const auto says = evidence::govern::lever_says(folder);
  const auto& known = state.lever();
  if (!says && !known) return nullptr;
  return {{"reason", known ? known->reason : *says},
          {"who", known && !known->who.empty() ? Json(known->who) : Json(nullptr)}};
}

const char* plan_state(const evidence::govern::GovernanceState& state, std::uint64_t number) {
  const evidence::govern::Plan& plan = state.plans().at(number);
  const std::int64_t now = std::max<std::int64_t>(std::time(nullptr), state.last_at());
  if (state.is_used_up(number)) return "used";
  if (plan.facts.at("until") <= now) return "expired";
  if (plan.approvers.size() < state.people().approvals_needed) return "needs-approval";
  return plan.facts.at("from") > now ? "not-yet-valid" : "usable";
}

Json plans_json(const evidence::govern::GovernanceState& state) {
  Json out = Json::array();
  for (const auto& [number, plan] : state.plans()) {
    Json one = plan.facts;
    one.update({{"number", number}, {"by", plan.by}, {"used", plan.run != 0}});
    one["state"] = plan_state(state, number);
    one["sentence"] = evidence::govern::plan_sentence(plan.facts);
    one["approvers"] = plan.approvers;
    out.push_back(std::move(one));
  }
  return out;
}

Json proposals_json(const evidence::govern::GovernanceState& state) {
  Json out = Json::array();
  for (const auto& [number, proposal] : state.proposals())
    out.push_back({{"number", number},
                   {"by", proposal.by},
                   {"changes", evidence::govern::changed_people(state.people(), proposal.people)},
                   {"signers", proposal.signers},
                   {"lacks", evidence::govern::change_lacks(state.people(), proposal.people,
                                                            proposal.signers)}});
  return out;
}

}  // namespace

Status Rules::look() {
  const std::string now = stamp(actor_.folder / evidence::govern::kLogFile);
  if (now != known_ || now.empty()) {
    const auto text = evidence::govern::log_text(actor_.folder);
    if (!text) return text.error();
    log_ = evidence::govern::read_log(*text);
    known_ = now;
  }
  if (log_.findings.empty()) return {};
  return Error{ErrorKind::Preflight, log_.findings.front()};
}

const evidence::govern::Person* Rules::person(const std::optional<Key>& key) const {
  return key ? log_.state.people().by_key(*key) : nullptr;
}

Json Rules::as_json(const evidence::govern::Person* you) const {
  const evidence::govern::GovernanceState& state = log_.state;
  Json people = Json::array();
  for (const evidence::govern::Person& person : state.people().all)
    people.push_back({{"name", person.name}, {"role", evidence::govern::role_word(person.role)}});
  return {{"governed", true},
          {"fingerprint", log_.fingerprint()},
          {"you", you == nullptr ? Json(nullptr)
                                 : Json{{"name", you->name},
                                        {"role", evidence::govern::role_word(you->role)}}},
          {"lever", lever_json(actor_.folder, state)},
          {"approvals_needed", state.people().approvals_needed},
          {"clusters_too", state.people().clusters_too},
          {"people", std::move(people)},
          {"plans", plans_json(state)},
          {"proposals", proposals_json(state)}};
}

Json Rules::log_json() const {
  Json rows = Json::array();
  const std::size_t most = std::min(log_.entries.size(), kMaxEntriesShown);
  for (auto entry = log_.entries.rbegin(); rows.size() < most; ++entry)
    rows.push_back({{"number", entry->number},
                    {"at", entry->at},
                    {"who", entry->who},
                    {"act", entry->act},
                    {"facts", entry->facts}});
  return {{"entries", std::move(rows)}, {"left_out", log_.entries.size() - most}};
}

Result<std::string> Rules::draft(const Key& key, Act act, Instant now) {
  Result<std::string> text = evidence::govern::draft_entry(actor_, key, act.name, act.facts);
  if (!text) return text;
  if (drafts_.size() >= kMaxDrafts) drafts_.pop_front();
  drafts_.push_back({key, *text, std::move(act), now + kDraftLifetime});
  return text;
}

Result<Json> Rules::carry_out(const Key& key, const std::string& text, ByteSpan signature,
                              Instant now) {
  std::erase_if(drafts_, [&](const Draft& draft) { return draft.until < now; });
  const auto found = std::find_if(drafts_.begin(), drafts_.end(), [&](const Draft& draft) {
    return draft.key == key && draft.text == text;
  });
  if (found == drafts_.end())
    return Error{ErrorKind::Preflight, "this draft is unknown or has expired: request a new one"};
  const Act act = std::move(found->act);
  drafts_.erase(found);
  const auto written = evidence::govern::add_signed_entry(actor_, text, signature, act.within);
  if (!written) return written.error();
  if (const Status read = look(); !read) return read.error();
  const std::uint64_t number = written->entry.number;
  Json out{{"entry", number}};
  if (!act.then) return out;
  Result<Json> done = act.then(number);
  if (done) out.update(*done);
  return done ? Result<Json>(std::move(out)) : done;
}

}  // namespace roulette::chaos::view::serve
