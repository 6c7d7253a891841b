// Process actions of a Chaos Toolkit experiment: see foreign_plan.h.
//
// Invariant: an activity starts when the one before it has ended, with its pauses, unless that one
// runs in the background. The pauses of a refused activity count as well.
#include "chaos/cli/import/foreign_plan.h"

namespace roulette::chaos::cli {
namespace {

// `arguments` is a text for a shell, a list, or a map of flags and values.
std::optional<std::vector<std::string>> arguments_of(ForeignFields& fields, const std::string& at) {
  std::vector<std::string> out;
  const json* given = fields.take(at);
  if (given == nullptr) return out;
  if (given->dump().find("${") != std::string::npos) return std::nullopt;
  if (given->is_primitive()) return plain_words(text_of(*given));
  for (const std::string& member : fields.members(at, given->type())) {
    if (given->is_object() && !last_key(member).empty()) out.push_back(last_key(member));
    const json* value = fields.find(member);
    if (value == nullptr) continue;
    if (!value->is_string() && !value->is_number()) return std::nullopt;
    out.push_back(text_of(*value));
  }
  return out;
}

std::int64_t seconds_at(ForeignFields& fields, const std::string& pointer) {
  const auto time = read_seconds_ms(fields.text(pointer, "0"));
  if (!time) fields.refuse(pointer, last_key(pointer) + ": write seconds, up to 3600");
  return time.value_or(0);
}

void read_process_provider(ForeignFields& fields, const std::string& provider,
                           CommandClock& clock) {
  const CommandClock before = clock;
  const std::int64_t timeout_ms = seconds_at(fields, provider + "/timeout");
  const std::string path = fields.text(provider + "/path");
  auto words = arguments_of(fields, provider + "/arguments");
  if (!words)
    return fields.refuse(provider + "/arguments",
                         "arguments: write plain words, without variables or shell syntax");
  words->insert(words->begin(), path);
  read_command(*words, fields.line(provider), clock, fields.plan());
  const bool endless = clock.endless_line != before.endless_line;
  if (timeout_ms > 0 && (endless || clock.now_ms - before.now_ms >= timeout_ms)) {
    clock = {before.now_ms + timeout_ms, before.endless_line};
    fields.refuse(provider + "/timeout", "timeout: it would end the command early; remove it");
  } else {
    fields.aside(provider + "/timeout", "the command returns before the timeout");
  }
}

void read_activity(ForeignFields& fields, const std::string& at, CommandClock& method) {
  const auto background = read_go_boolean(fields.text(at + "/background", "false"));
  // The Chaos Toolkit takes any text for true, "false" included.
  const json* flag = fields.find(at + "/background");
  if (flag != nullptr && !flag->is_boolean())
    fields.refuse(at + "/background", "background: write true or false, without quotes");
  CommandClock own = method;
  CommandClock& clock = background.value_or(false) ? own : method;
  clock.now_ms += seconds_at(fields, at + "/pauses/before");
  const std::int64_t after_ms = seconds_at(fields, at + "/pauses/after");
  const std::string type = fields.text(at + "/type");
  if (fields.find(at + "/ref") != nullptr) {
    fields.refuse(at, "ref: write the activity itself here");
  } else if (type == "probe") {
    fields.refuse(at,
                  "probes cannot be imported: the run checks payments on the blockchain instead");
  } else if (type != "action" || fields.text(at + "/provider/type") != "process") {
    fields.refuse(at, "only an action whose provider is a process can be imported");
  } else {
    fields.aside(at + "/name", "faults are identified by their part and time");
    read_process_provider(fields, at + "/provider", clock);
  }
  clock.now_ms += after_ms;
}

}  // namespace

void read_toolkit(ForeignFields& fields) {
  fields.plan().title = fields.text("/title");
  for (const char* words : {"/description", "/tags", "/contributions", "/version"})
    fields.aside(words, "only describes the original experiment");
  fields.refuse_if_given(
      "/steady-state-hypothesis",
      "probes cannot be imported: the run checks payments on the blockchain instead");
  fields.refuse_if_given("/configuration", "write the values themselves into the actions");
  fields.refuse_if_given(
      "/rollbacks", "the run restarts what it kills, so rollbacks are not needed: remove them");
  if (fields.find("/dry") != nullptr)
    return fields.refuse("/dry", "dry: the experiment skips activities; remove this field");
  CommandClock clock;
  fields.take("/method");
  for (const std::string& activity : fields.members("/method", json::value_t::array))
    fields.read_step(activity, [&] { read_activity(fields, activity, clock); });
  fields.refuse_rest("");
}

}  // namespace roulette::chaos::cli
