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

class EventReader {
 public:
  EventReader(Events& out, const MoreEvents& more) : out_(out), more_(more) {}

  void take(Fields& f) {
    const auto prefix = f.read<record::EventPrefix>();
    if (!f.good()) return;
    const EventHead head{f.at(), prefix.t_us, prefix.wall_us, scratch::Text(prefix.process),
                         scratch::Text(prefix.boot)};
    const std::string event(prefix.event);
    out_.processes.insert(head.process);
    note_sequence(f, head, prefix.seq);
    // Or whoever is judged could say of itself that it was dead.
    if (tools_own(event) && !head.process.starts_with("tool-"))
      return f.fail("'" + event + "' is not for " + head.process.str() + " to say");
    if (const char* step = failed_step(event)) {
      const std::string name = f.text_or_empty("name"), error = f.text_or_empty("error");
      return f.fail("the tool could not " + std::string(step) + " of " + name + ": " + error);
    }
    if (!take_common(f, head, event) && !(more_ && more_(f, head, event)) && !told_only(event))
      f.fail("unknown event '" + event + "' (docs/reference/records.md)");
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

  // After such an event, a victim's records or token may be in any state, so it counts as a defect.
  // Null for any other event.
  static const char* failed_step(const std::string& event) {
    static const std::map<std::string, const char*> steps{
        {"keep_records_failed", "keep a copy of the records"},
        {"take_records_failed", "wipe or roll back the records"},
        {"token_fault_failed", "inject a fault into the token"},
        {"token_return_failed", "restore the token"}};
    const auto found = steps.find(event);
    return found == steps.end() ? nullptr : found->second;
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
                                             "peer_incompatible",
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
    } else if (event == record::UpDownEvent::kUp || event == record::UpDownEvent::kDown) {
      const auto line = f.read<record::UpDownEvent>();
      keep(f, out_.up_down,
           UpDown{head, std::string(line.name), std::string(line.why),
                  event == record::UpDownEvent::kUp, line.halted()});
    } else if (event == record::SpawnedEvent::kEvent) {
      keep(f, out_.spawned, ProcessSpawned{head, std::string(f.read<record::SpawnedEvent>().name)});
    } else if (event == record::ExitedEvent::kEvent) {
      take_exited(f, head);
    } else if (event == record::TrafficEvent::kEvent) {
      const auto line = f.read<record::TrafficEvent>();
      keep(f, out_.traffic,
           Traffic{head, std::string(line.name), std::string(line.peer), line.messages,
                   line.bytes});
    } else if (event == record::PhaseEvent::kEvent) {
      take_phase(f, head);
    } else if (event == record::FaultEvent::kEvent) {
      record::FaultEvent line;
      f.read_only(line, line.name, line.moment, line.fault_id);
      keep(f, out_.moments,
           FaultMoment{head, std::string(line.name), std::string(line.moment), line.fault_id});
    } else {
      return false;
    }
    return true;
  }

  // In the order in which released verdicts name a line's defects, not in that of the log.
  void take_exited(Fields& f, const EventHead& head) {
    record::ExitedEvent line;
    f.read_only(line, line.name, line.code, line.signal, line.asked);
    record::power_loss_fields(f, line.dropped);
    f.read_only(line, line.cpu_us);
    keep(f, out_.exited,
         Exited{head, std::string(line.name), line.code, line.signal, line.asked, line.cpu_us,
                std::move(line.dropped)});
  }

  // The phase counts even if one of its pauses is defective.
  void take_phase(Fields& f, const EventHead& head) {
    record::PhaseEvent line;
    f.read_only(line, line.name);
    if (!f.good()) return;
    out_.phases.push_back(Phase{head, std::string(line.name)});
    line.fields(f);
    for (const MachinePause& pause : line.machine_paused) out_.machine_pauses.push_back(pause);
    out_.stalls.insert(out_.stalls.end(), line.stalls.begin(), line.stalls.end());
    out_.holds.insert(out_.holds.end(), line.holds.begin(), line.holds.end());
    out_.own_cores = out_.own_cores || line.own_cores;
    out_.series_full = out_.series_full || line.series_full;
  }

  Events& out_;
  const MoreEvents& more_;
  std::int64_t last_us_ = 0;  // of the line before: the merged file is in the order of time
  std::map<std::pair<std::string, std::string>, Numbers> boots_;
};

}  // namespace

void read_events(const std::string& run_dir, RunRecords& records, Events& events,
                 const std::vector<std::string>& writers, const MoreEvents& more) {
  // Only an exploration reads what has passed no tap.
  const MoreEvents known = [&](Fields& fields, const EventHead& head, const std::string& event) {
    return (records.experiment.system && event == record::UntappedEvent::kEvent) ||
           (more && more(fields, head, event));
  };
  EventReader reader(events, known);
  const record::RecordFile& file = record::kEventsRecord;
  records.events_file = read_records(run_dir, file.path, file.format, records,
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
  const record::RecordFile& file = record::kFaultsRecord;
  records.faults_file = read_records(run_dir, file.path, file.format, records, [&](Fields& fields) {
    auto fault = fields.read<FaultRecord>();
    fault.at = fields.at();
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
  if (!baseline) return std::nullopt;
  return Interval{*baseline, settle.value_or(kForever)};
}

Phases phases_of(const Events& events) {
  Phases out;
  for (const Phase& phase : events.phases) {
    if (phase.name == "undisturbed" && !out.baseline) out.baseline = phase.t_us;
    if (phase.name == "disturbed" && !out.disturbed) out.disturbed = phase.t_us;
    if (phase.name == "drain" && !out.drain) out.drain = phase.t_us;
    if (phase.name == "settle" && !out.settle) out.settle = phase.t_us;
  }
  return out;
}

}  // namespace roulette::chaos::judge
