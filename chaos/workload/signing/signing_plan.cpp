// See signing_plan.h.
#include "chaos/workload/signing/signing_plan.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <set>

#include "chaos/base/signature/ecdsa_form.h"
#include "chaos/base/signature/key_forms.h"
#include "chaos/base/signature/public_key.h"
#include "chaos/experiment/read_key.h"
#include "chaos/workload/signing/child_keys.h"
#include "chaos/workload/signing/probes.h"
#include "chaos/workload/signing/schema.json.h"

namespace roulette::chaos::workload::signing {

namespace {

constexpr std::array kChildPlaceholders{"path", "index", "public_key"};

// Those that the file does not fill itself, with `save`.
std::vector<std::string> child_placeholders(const experiment::ClientPlan& client) {
  std::vector<std::string> out(kChildPlaceholders.begin(), kChildPlaceholders.end());
  for (std::size_t i = 0; i < client.steps(); ++i)
    std::erase_if(out, [&](const std::string& name) { return client.step(i).save.contains(name); });
  return out;
}

bool names_child(const experiment::ClientPlan& client) {
  return std::ranges::any_of(child_placeholders(client),
                             [&](const std::string& name) { return client.uses(name); });
}

std::optional<PlanDefect> derivation_defect(const SigningPlan& plan) {
  const std::string at = "/signing/derivation";
  if (plan.derivation.empty()) return std::nullopt;
  if (plan.scheme != "bip340" && plan.scheme != "ecdsa-secp256k1")
    return PlanDefect{"/signing/scheme", "child keys need bip340 or ecdsa-secp256k1"};
  if (plan.real_messages)
    return PlanDefect{at, "child keys sign only test digests: remove this key or `real_messages`"};
  if (!is_derivation_pattern(plan.derivation))
    return PlanDefect{
        at, "write a path below `test_key` that ends in * and has no hardened step, such as m/0/*"};
  if (names_child(plan.client)) return std::nullopt;
  return PlanDefect{at,
                    "the request names no child key: use {path}, {index} or {public_key} in it"};
}

std::vector<std::string> read_signature_pointers(const json& value) {
  if (value.is_string()) return {value.get<std::string>()};
  const json r = value.value("r", json()), s = value.value("s", json());
  if (value.size() != 2 || !r.is_string() || !s.is_string()) return {};
  return {r.get<std::string>(), s.get<std::string>()};
}

bool is_json_pointer(const std::string& text) {
  try {
    static_cast<void>(json::json_pointer(text));
    return true;
  } catch (const json::exception&) {
    return false;
  }
}

std::optional<PlanDefect> signing_request_defect(const SigningPlan& plan) {
  if (auto defect = experiment::client_defect(plan.client, "/signing")) return defect;
  if (plan.signature_at.empty() || !std::ranges::all_of(plan.signature_at, is_json_pointer))
    return PlanDefect{"/signing/request/signature",
                      "write a JSON pointer such as /signature, \"\" for the whole body, or "
                      "{r: POINTER, s: POINTER}"};
  const auto is_used = [&plan](const char* name) { return plan.client.uses(name); };
  const std::array digests{"digest_hex", "digest_base64", "message_hex", "message_base64"};
  if (std::ranges::none_of(digests, is_used))
    return PlanDefect{"/signing/request",
                      "the request does not say what to sign: use {digest_hex}, {digest_base64}, "
                      "{message_hex} or {message_base64} in it"};
  if (plan.uses_slots() || (!plan.conflicting_slots && !plan.first_slot)) return std::nullopt;
  return PlanDefect{plan.conflicting_slots ? "/signing/conflicting_slots" : "/signing/first_slot",
                    "the request has no slot: use {slot} in it, or remove this key"};
}

std::optional<PlanDefect> form_defect(const SigningPlan& plan, signature::Scheme scheme) {
  if (!plan.form) return std::nullopt;
  if (!signature::is_ecdsa(scheme))
    return PlanDefect{"/signing/form", "only ECDSA signatures have several forms: remove `form`"};
  const std::optional<std::int64_t>& id = plan.form->recovery_id;
  if (id && scheme != signature::Scheme::EcdsaSecp256k1)
    return PlanDefect{"/signing/form/recovery_id",
                      "it is checked only for ecdsa-secp256k1: remove it"};
  if (id && (!signature::fits_nonce_point(*id, false) || *id == 2))
    return PlanDefect{"/signing/form/recovery_id",
                      "write the lower of the two ids that the chain takes: 0, 27, 31, or 35 plus "
                      "twice the chain's id"};
  if (is_json_pointer(plan.form->recovery_id_at)) return std::nullopt;
  return PlanDefect{"/signing/form/recovery_id_at", "write a JSON pointer such as /v"};
}

const experiment::PartPlan* member_at(const experiment::SystemPlan& plan, const std::string& url) {
  const experiment::PartPlan* part = experiment::part_at(plan, url);
  return part != nullptr && experiment::is_quorum_member(plan, part->name) ? part : nullptr;
}

// By endpoint, the members that the steps of a request go to, as far as the file shows.
json endpoint_members(const experiment::SystemPlan& plan) {
  const experiment::ClientPlan& client = signing_plan(plan).client;
  const std::vector<std::string> endpoints = experiment::endpoint_names(client);
  std::map<std::string, std::set<std::string>> out;
  for (std::size_t number = 0; number < client.steps(); ++number) {
    const experiment::RequestStep& step = client.step(number);
    if (step.urls.empty() || !step.unix_socket.empty()) continue;
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
      if (const experiment::PartPlan* member = member_at(plan, step.url_at(i)))
        out[endpoints[i]].insert(member->name);
    }
  }
  return out;
}

// By tap, the member that all of its traffic comes from or goes to.
json tap_members(const experiment::SystemPlan& plan) {
  json out = json::object();
  for (const experiment::TapPlan& tap : plan.taps) {
    // The terms of stored runs name no member for a tap whose `from` the file wrote.
    const experiment::TapEnds ends = signing_plan(plan).member_taps.contains(tap.name)
                                         ? experiment::members_at(plan, tap)
                                         : experiment::TapEnds{};
    if (!ends.client.empty() || !ends.server.empty())
      out[tap.name] = ends.client.empty() ? ends.server : ends.client;
    else if (experiment::is_quorum_member(plan, tap.beside))
      out[tap.name] = tap.beside;
    else if (const experiment::PartPlan* member = member_at(plan, "http://" + tap.to))
      out[tap.name] = member->name;
  }
  return out;
}

// A production signer would supply its own key, and comparing with that protects nothing.
std::optional<PlanDefect> key_source_defect(const KeySource& source,
                                            const experiment::SystemPlan& system) {
  const std::string at = "/signing/test_key";
  if (source.file.empty() == source.request.url.empty())
    return PlanDefect{at, "write the key itself, or exactly one of `file` and `url`"};
  if (!is_json_pointer(source.field))
    return PlanDefect{at + "/field", "write a JSON pointer such as /public_key"};
  if (auto defect = source.file.empty() ? request_defect(source.request, at) : std::nullopt)
    return defect;
  if (source.worthless ||
      std::ranges::all_of(system.parts, &experiment::PartPlan::is_started_by_run))
    return std::nullopt;
  return PlanDefect{at,
                    "the run does not start this signer, and a key from a file or a URL cannot "
                    "show that it is not in production: write the key itself, or add "
                    "`worthless: true` to declare that any key there guards nothing of value"};
}

NeededForm read_form(const json& object) {
  NeededForm out;
  experiment::read_key(object, "low_s", out.low_s);
  experiment::read_key(object, "recovery_id_at", out.recovery_id_at);
  if (object.contains("recovery_id"))
    out.recovery_id = object.at("recovery_id").get<std::int64_t>();
  return out;
}

std::shared_ptr<experiment::SystemWorkload> read_signing(const json& system) {
  const json& object = system.at(kSigningKey);
  SigningPlan out;
  experiment::read_key(object, "scheme", out.scheme);
  if (object.value("test_key", json()).is_object())
    out.key_source = KeySource{read_value_source(object.at("test_key")),
                               object.at("test_key").value("worthless", false)};
  else
    experiment::read_key(object, "test_key", out.test_key);
  experiment::read_key(object, "protocol", out.protocol);
  const json objectives = object.value("objectives", json::object());
  experiment::read_key(objectives, "outage_ms", out.objectives.outage_ms);
  out.quorum = experiment::read_quorum(object.at("quorum"));
  out.quorum.outage_ms = out.objectives.outage_ms;
  const json taps = system.value("taps", json::object());
  for (const auto& [name, tap] : taps.items()) {
    if (tap.at("to") != "members" && !tap.value("each_member", false)) continue;
    for (const std::string& member : out.quorum.parts) out.member_taps.insert(name + "-" + member);
  }
  experiment::read_key(objectives, "p99_ms", out.objectives.p99_ms);
  experiment::read_key(objectives, "success_percent", out.objectives.success_percent);
  experiment::read_key(object, "member_error", out.member_error);
  experiment::read_key(object, "least_commitments", out.least_commitments);
  if (object.contains("form")) out.form = read_form(object.at("form"));
  experiment::read_key(object, "conflicting_slots", out.conflicting_slots);
  if (object.contains("first_slot")) out.first_slot = object.at("first_slot").get<std::int64_t>();
  Placeholders placeholders{
      {"id", "digest_hex", "digest_base64", "message_hex", "message_base64", "slot"}, {"slot"}};
  if (object.contains("real_messages"))
    out.real_messages = read_message_plan(object.at("real_messages"));
  // Another name, so that a driver builds a real message only for a file that has opted in.
  const char* const operation = out.real_messages ? "sign_message" : "sign";
  out.client = experiment::read_client_plan(
      object, {operation, placeholders, true, true, "signing request"});
  if (object.contains("derivation") || (!out.client.driver && names_child(out.client))) {
    out.derivation = object.value("derivation", "m/0/*");
    for (const std::string& name : child_placeholders(out.client))
      placeholders.names.push_back(name);
    placeholders.numbers.emplace_back("index");
    experiment::OperationKind kind = out.client.operation;
    kind.placeholders = placeholders;
    out.client = experiment::read_client_plan(object, kind);
  }
  experiment::read_key(object, "wait_for_open_s", out.wait_for_open_s);
  const json request = object.value("request", json::object());
  if (request.contains("signature"))
    out.signature_at = read_signature_pointers(request.at("signature"));
  return std::make_shared<SigningPlan>(std::move(out));
}

}  // namespace

experiment::WorkloadKind signing_kind() {
  return {.service = "signer",
          .operation = "signature",
          .member = "signer",
          .schema = embedded::kSigningSchema,
          .read = read_signing,
          .named_in_terms = false,
          .short_form = {.load = R"({"rate_per_s": 10, "undisturbed_s": 2})"}};
}

bool SigningPlan::uses_slots() const {
  return client.driver ? conflicting_slots || first_slot.has_value() : client.uses("slot");
}

Result<signature::VerifyingKey> public_key_of(const SigningPlan& plan, const std::string& text) {
  const std::optional<signature::Scheme> scheme = signature::scheme_named(plan.scheme);
  if (!scheme) return Error{ErrorKind::Usage, "unknown signature scheme '" + plan.scheme + "'"};
  return signature::VerifyingKey::parse(*scheme, text);
}

Result<signature::VerifyingKey> test_key_of(const SigningPlan& plan) {
  Result<signature::VerifyingKey> key = public_key_of(plan, plan.test_key);
  if (!key || plan.derivation.empty()) return key;
  const Result<ChildKeys> children =
      ChildKeys::parse(key->scheme(), plan.test_key, plan.derivation);
  return children ? key : children.error();
}

void SigningPlan::set_load_defaults(experiment::WorkloadPlan& load) const {
  load.clients = 0;  // an open loop measures latency correctly
}

std::optional<PlanDefect> SigningPlan::plan_defect(const experiment::SystemPlan& system) const {
  if (test_key.empty() && !key_source)
    return PlanDefect{"/signing",
                      "`test_key` is missing. A run requests signatures and kills signers, so it "
                      "must never reach a production key. Add `test_key: PUBLIC_KEY` to declare "
                      "that this key guards nothing of value"};
  if (auto defect = derivation_defect(*this)) return defect;
  if (key_source) {
    if (auto defect = key_source_defect(*key_source, system)) return defect;
  } else if (const Result<signature::VerifyingKey> parsed = test_key_of(*this); !parsed) {
    return PlanDefect{"/signing/test_key", parsed.error().message};
  }
  const std::optional<signature::Scheme> named = signature::scheme_named(scheme);
  if (!named) return PlanDefect{"/signing/scheme", "unknown signature scheme '" + scheme + "'"};
  if (auto defect = form_defect(*this, *named)) return defect;
  if (auto defect = real_messages ? message_plan_defect(*this) : std::nullopt) return defect;
  if (auto defect = signing_request_defect(*this)) return defect;
  return experiment::quorum_defect(quorum, system, "/signing/quorum");
}

std::optional<PlanDefect> SigningPlan::requests_defect() const {
  if (auto defect = SystemWorkload::requests_defect()) return defect;
  return key_source ? sending_defect(key_source->request, "/signing/test_key") : std::nullopt;
}

Result<std::shared_ptr<const experiment::SystemWorkload>> SigningPlan::with_recorded_terms(
    const json& terms) const {
  if (!key_source) return SystemWorkload::with_recorded_terms(terms);
  const json::json_pointer place("/signing/test_key");
  const auto out = std::make_shared<SigningPlan>(*this);
  if (terms.contains(place) && terms.at(place).is_string()) out->test_key = terms.at(place).text();
  if (test_key_of(*out)) return std::shared_ptr<const SystemWorkload>(out);
  return Error{ErrorKind::Preflight, "it lacks the test key that the run has read"};
}

std::string SigningPlan::own_terms(const experiment::SystemPlan& system) const {
  json out{{kSigningKey, json::parse(signing_terms_json(*this))}};
  if (json members = endpoint_members(system); !members.empty())
    out["endpoint_members"] = std::move(members);
  if (system.cuts_taps) out["tap_members"] = tap_members(system);
  for (const experiment::PartPlan& part : system.parts) {
    if (part.is_started_by_run()) out["started_by_run"].push_back(part.name);
  }
  return out.dump();
}

experiment::ExploreTerms SigningPlan::explore_terms(const experiment::Experiment& explored) const {
  using enum experiment::ExploreUse;
  const bool within_radius =
      explored.system->most_members_down > quorum.parts.size() - quorum.threshold;
  experiment::ExploreTerms out;
  out.kinds = {{"rolled-back", Default},
               {"inbound-partition", Never},
               {"black-hole", Never},
               {kRejoinProbe, Default},
               {kThresholdProbe, within_radius ? Default : OnRequest}};
  out.most_down_ms = objectives.outage_ms + kOutageMarginMs;
  out.dropped_keys = {"/signing/objectives/p99_ms"};
  return out;
}

std::string signing_terms_json(const SigningPlan& plan) {
  json out{{"scheme", plan.scheme},
           {"test_key", plan.test_key},
           {"protocol", plan.protocol},
           {"members", plan.quorum.parts},
           {"threshold", plan.quorum.threshold},
           {"outage_ms", plan.objectives.outage_ms},
           {"p99_ms", nullptr},
           {"conflicting_slots", plan.conflicting_slots}};
  if (const auto key = test_key_of(plan)) out["public_key"] = to_hex(key->bytes());
  if (plan.objectives.p99_ms) out["p99_ms"] = *plan.objectives.p99_ms;
  if (plan.objectives.success_percent) out["success_percent"] = *plan.objectives.success_percent;
  if (!plan.quorum.nonce_field.empty()) out["nonce_field"] = plan.quorum.nonce_field;
  if (!plan.member_error.empty()) out["member_error"] = plan.member_error;
  if (plan.least_commitments) out["least_commitments"] = *plan.least_commitments;
  if (!plan.derivation.empty())
    out["derivation"] = {
        {"pattern", plan.derivation},
        {"extended_key", to_hex(signature::extended_public_key_in(plan.test_key))}};
  if (plan.real_messages) out["real_messages"] = message_terms(plan);
  if (plan.form) out["form"]["low_s"] = plan.form->low_s;
  if (plan.form && plan.form->recovery_id) out["form"]["recovery_id"] = *plan.form->recovery_id;
  return out.dump();
}

}  // namespace roulette::chaos::workload::signing
