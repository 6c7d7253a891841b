// Reads the faults and the merged event log: see run_records.h and record_reader.h.
//
// Invariant: a gap in the numbers of one boot (an event that could not be written) and a daemon
// that wrote nothing at all are defects of the source: what a log does not say must not look as if
// it had not happened.
#include "chaos/judge/run_records.h"

#include <map>
#include <utility>

#include "chaos/judge/record_reader.h"

namespace roulette::chaos::judge {
namespace {

// From a fault's `proof` or an `exited`; nothing where it has no `dropped`.
std::optional<power::PowerLoss> read_dropped(Fields& fields) {
  auto dropped = fields.object("dropped");
  if (!dropped) return std::nullopt;
  return power::PowerLoss{dropped->count("files"),    dropped->count("writes"),
                          dropped->count("bytes"),    fields.count("writes_seen"),
                          fields.count("syncs_seen"), fields.text("doubt")};
}

void take_parameters(Fields& fields, FaultRecord& fault) {
  auto parameters = fields.object("parameters");
  if (!parameters) return;
  for (const scratch::JsonValue* member : parameters->raw().members()) {
    const std::string name(member->name);
    const std::uint64_t value = parameters->count(name.c_str());
    if (value > UINT32_MAX) parameters->fail("parameter '" + name + "' is too large");
    fault.parameters[name] = static_cast<std::uint32_t>(value);
  }
}

void take_seen(Fields& proof, fault::Seen& out) {
  auto seen = proof.object("seen");
  if (!seen) return;
  for (const scratch::JsonValue* member : seen->raw().members()) {
    const std::string name(member->name);
    if (member->kind == scratch::JsonValue::Kind::Array)
      out.lists[name] = seen->text_list(name.c_str());
    else if (member->kind == scratch::JsonValue::Kind::String)
      out.texts[name] = seen->text(name.c_str());
    else
      out.numbers[name] = seen->integer(name.c_str());
  }
}

void take_proof(Fields& fields, FaultRecord& fault) {
  auto proof = fields.object("proof");
  if (!proof) return;
  fault.has_proof = true;
  fault.send_result = proof->integer("send_result");
  fault.sent_us = proof->integer("sent_us");
  fault.wtermsig = proof->maybe_integer("wtermsig");
  fault.exit_code = proof->maybe_integer("exit_code");
  fault.stopped = proof->boolean_or_false("stopped");
  fault.continued = proof->boolean_or_false("continued");
  fault.shutdown_started = proof->boolean_or_false("shutdown_started");
  fault.escalated = proof->boolean_or_false("escalated");
  fault.reaped_us = proof->maybe_integer("reaped_us");
  fault.token_calls = proof->maybe_integer("token_calls");
  fault.token_back_us = proof->maybe_integer("token_back_us");
  fault.dropped = read_dropped(*proof);
  take_seen(*proof, fault.seen);
}

class EventReader {
 public:
  EventReader(Events& out, const MoreEvents& more) : out_(out), more_(more) {}

  void take(Fields& f) {
    EventHead head;
    head.at = f.at();
    head.t_us = f.integer("t_us");
    head.wall_us = f.maybe_integer("wall_us").value_or(0);
    head.process = f.text("process");
    head.boot = f.text("boot");
    const std::uint64_t seq = f.count("seq");
    const std::string event = f.text("event");
    if (!f.good()) return;
    out_.processes.insert(head.process);
    note_sequence(f, head, seq);
    // Or whoever is judged could say of itself that it was dead.
    if (tools_own(event) && !head.process.starts_with("tool-"))
      return f.fail("'" + event + "' is not for " + head.process.str() + " to say");
    if (!take_common(f, head, event) && !(more_ && more_(f, head, event)) && !told_only(event))
      f.fail("unknown event '" + event + "' (docs/RECORDS.md, section 1)");
  }

  static bool tools_own(const std::string& event) {
    static const std::set<std::string> own{"up",      "down",  "spawned", "exited",
                                           "traffic", "phase", "fault",   "node_height",
                                           "usage",   "cell",  "renewal"};
    return own.contains(event);
  }

  // Whatever number of a boot was never seen was lost.
  void report_gaps(Source& source) const {
    for (const auto& [boot, seen] : boots_) {
      if (seen.lost == 0) continue;
      note_defect(source, 0,
                  boot.first + " boot " + boot.second + ": " + std::to_string(seen.lost) + " of " +
                      std::to_string(seen.last) + " events were lost");
    }
  }

  // Who lives says so first.
  void report_unstarted(Source& source) const {
    std::set<std::string> started;
    for (const Lifecycle& e : out_.lifecycle) {
      if (e.event == "started") started.insert(e.boot);
    }
    for (const auto& [life, numbers] : boots_) {
      if (life.first != "tool-0" && !started.contains(life.second))
        note_defect(
            source, 0,
            life.first + " wrote events under boot " + life.second + ", but never `started`");
    }
  }

 private:
  struct Numbers {
    std::uint64_t last = 0, lost = 0;
  };

  // A process numbers its events as it writes them, and its clock does not go back: in the order of
  // time the numbers of a boot are 1, 2, 3, ... Every list of events is therefore sorted.
  void note_sequence(Fields& f, const EventHead& head, std::uint64_t seq) {
    if (head.t_us < last_us_) return f.fail("it is not in the order of time");
    last_us_ = head.t_us;
    Numbers& seen = boots_[{head.process, head.boot}];
    if (seq <= seen.last) {
      return f.fail("seq " + std::to_string(seq) + " of this boot stands behind " +
                    std::to_string(seen.last));
    }
    seen.lost += seq - seen.last - 1;
    seen.last = seq;
  }

  // Written for people and other tools; no checker reads them.
  static bool told_only(const std::string& event) {
    static const std::set<std::string> known{"ready",
                                             "block_applied",
                                             "not_ready",
                                             "refused",
                                             "journal_opened",
                                             "journal_checked",
                                             "blamed",
                                             "node_chosen",
                                             "tokens_changed",
                                             "tokens_refused",
                                             "took_over",
                                             "quorum",
                                             "signing_given_up",
                                             "signer_refused",
                                             "snapshot_failed",
                                             "usage",
                                             "health",
                                             "cell",
                                             "restart_failed",
                                             "control_line_not_sent",
                                             "control_line_not_understood"};
    return known.contains(event);
  }

  bool take_common(Fields& f, const EventHead& head, const std::string& event) {
    if (event == "started" || event == "shutdown_started" || event == "stopped") {
      keep(f, out_.lifecycle, Lifecycle{head, event, event == "stopped" && f.boolean("drained")});
    } else if (event == "up" || event == "down") {
      keep(f, out_.up_down, UpDown{head, f.text("name"), f.text("why"), event == "up"});
    } else if (event == "spawned") {
      keep(f, out_.spawned, Spawned{head, f.text("name")});
    } else if (event == "exited") {
      Exited exited{
          head, f.text("name"), f.integer("code"), f.integer("signal"), f.boolean("asked"),
          {},   read_dropped(f)};
      if (f.has("cpu_us")) exited.cpu_us = f.count("cpu_us");
      keep(f, out_.exited, std::move(exited));
    } else if (event == "traffic") {
      keep(f, out_.traffic,
           Traffic{head, f.text("name"), f.text("peer"), f.count("messages"), f.count("bytes")});
    } else if (event == "phase") {
      keep(f, out_.phases, Phase{head, f.text("name")});
      if (f.has("machine_paused"))
        f.each("machine_paused", [&](Fields& pause) {
          keep(pause, out_.machine_pauses,
               MachinePause{pause.integer("from_us"), pause.integer("to_us")});
        });
    } else if (event == "fault") {
      keep(f, out_.moments,
           FaultMoment{head, f.text("name"), f.text("moment"), f.count("fault_id")});
    } else {
      return false;
    }
    return true;
  }

  Events& out_;
  const MoreEvents& more_;
  std::int64_t last_us_ = 0;  // of the line before: the merged file is in the order of time
  std::map<std::pair<std::string, std::string>, Numbers> boots_;
};

}  // namespace

void read_events(const std::string& run_dir, RunRecords& records, Events& events,
                 const std::vector<std::string>& writers, const MoreEvents& more) {
  EventReader reader(events, more);
  records.events_file = read_records(run_dir, "events.ndjson", "roulette-events", records,
                                     [&](Fields& fields) { reader.take(fields); });
  Source& source = records.sources[records.events_file];
  if (!source.present) return;
  reader.report_gaps(source);
  reader.report_unstarted(source);
  for (const std::string& name : writers) {
    if (!events.processes.contains(name)) note_defect(source, 0, name + " wrote no event");
  }
  if (!events.processes.contains("tool-0")) note_defect(source, 0, "the tool wrote no event");
}

void read_faults(const std::string& run_dir, RunRecords& records) {
  records.faults_file =
      read_records(run_dir, "faults.ndjson", "roulette-faults", records, [&](Fields& fields) {
        FaultRecord fault;
        fault.at = fields.at();
        fault.fault_id = fields.count("fault_id");
        fault.rule = fields.count("rule");
        fault.occurrence = fields.count("occurrence");
        fault.trigger_process = fields.text_or_empty("trigger_process");
        fault.role = fields.text("role");
        fault.point = fields.text("point");
        fault.victim = fields.text("victim");
        fault.signal = fields.text("signal");
        fault.recover = fields.text("recover");
        fault.why_not = fields.text_or_empty("why_not");
        fault.stays_away = fields.text_or_empty("stays_away");
        fault.sender = fields.text_or_empty("sender");
        fault.sender_relation = fields.text_or_empty("sender_relation");
        fault.probe = fields.text_or_empty("probe");
        fault.fired = fields.boolean("fired");
        fault.proven = fields.boolean("proven");
        fault.over_budget = fields.boolean_or_false("over_budget");
        fault.has_hit = fields.has("hit");
        if (auto hit = fields.object("hit")) fault.hit_sequence = hit->maybe_integer("sequence");
        fault.restarted_us = fields.maybe_integer("restarted_us");
        fault.ready_us = fields.maybe_integer("ready_us");
        take_parameters(fields, fault);
        take_proof(fields, fault);
        keep(fields, records.faults, std::move(fault));
      });
}

Finding Source::first_defect() const {
  if (defects.empty()) return {"file-missing", {{"file", file}}};
  return defects.front();
}

std::string RunRecords::where(const At& at) const {
  return source(at.file).file + ":" + std::to_string(at.line);
}

std::set<std::string> RunRecords::lost() const {
  std::set<std::string> out;
  for (const FaultRecord& fault : faults) {
    if (fault.fired && fault.recover == "none") out.insert(fault.victim);
  }
  return out;
}

std::optional<Interval> Phases::load_and_drain() const {
  if (!undisturbed) return std::nullopt;
  return Interval{*undisturbed, settle.value_or(kForever)};
}

Phases phases_of(const Events& events) {
  Phases out;
  for (const Phase& phase : events.phases) {
    if (phase.name == "undisturbed" && !out.undisturbed) out.undisturbed = phase.t_us;
    if (phase.name == "disturbed" && !out.disturbed) out.disturbed = phase.t_us;
    if (phase.name == "drain" && !out.drain) out.drain = phase.t_us;
    if (phase.name == "settle" && !out.settle) out.settle = phase.t_us;
  }
  return out;
}

}  // namespace roulette::chaos::judge
