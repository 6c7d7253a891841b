// What the live page's server does for whoever came in: see console.h.
#include <fstream>

#include "chaos/base/text/shallow_json.h"
#include "chaos/explore/record/stored_strength.h"
#include "chaos/view/exploration/views.h"
#include "chaos/view/serve/answers.h"
#include "chaos/view/serve/console.h"
#include "chaos/view/serve/file_stamps.h"
#include "chaos/view/serve/limits.h"
#include "common/base/json_text.h"
#include "common/base/whole_number.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;
using Json = ordered_json;
using runtime::HttpRequest;
using runtime::HttpResponder;
using runtime::HttpResponse;

constexpr char kHtmlType[] = "text/html; charset=utf-8";

// RFC 8187: of any name.
std::string percent_encoded(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool plain = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                       c == '-' || c == '.' || c == '_';
    if (plain)
      out += c;
    else
      out += "%" + to_hex(as_bytes({&c, 1}));
  }
  return out;
}

// Seed and length of a run, from a query or a body.
Result<RunOrder> order_of(const ExperimentFile& file, const Json& wanted) {
  RunOrder order{file.title, file.path, std::nullopt, std::nullopt, 0};
  for (const auto& [name, value] : wanted.items()) {
    if (name == "experiment" || name == "act") continue;
    const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
    if (name == "seed") {
      const auto seed = read_whole_number<std::uint64_t>(text);
      if (!seed) return seed.error().with_context("seed");
      order.seed = *seed;
    } else if (name == "duration_s") {
      const auto duration = read_whole_number<std::uint32_t>(text, 1, kMaxDurationS);
      if (!duration) return duration.error().with_context("duration_s");
      order.duration_s = *duration;
    } else {
      return Error{ErrorKind::Usage, "unknown field '" + name + "'"};
    }
  }
  return order;
}

HttpResponse busy(const Error& error) {
  return problem(503, "busy", "The server is busy", error.message);
}

HttpResponse runs_unreadable(const Error& error) {
  return problem(500, "runs-unreadable", "The runs cannot be listed", error.message);
}

HttpResponse attachment(const std::string& name, const char* type) {
  HttpResponse out;
  out.content_type = type;
  out.headers.emplace_back("Content-Disposition",
                           "attachment; filename*=UTF-8''" + percent_encoded(name));
  return out;
}

HttpResponse no_verdict(int status) {
  return problem(status, "no-verdict", "This run has no verdict",
                 "it is still running, or it ended early");
}

HttpResponse no_such_experiment() {
  return problem(404, "no-such-experiment", "No such experiment",
                 "/v1/experiments lists their ids");
}

// A file sent piece by piece: the next one is read when the kernel took the one before.
struct Download {
  std::ifstream file;
  std::unique_ptr<runtime::LongAnswer> stream;

  static void go_on(const std::shared_ptr<Download>& self) {
    std::string piece(kDownloadPieceBytes, '\0');
    self->file.read(piece.data(), static_cast<std::streamsize>(piece.size()));
    piece.resize(static_cast<std::size_t>(self->file.gcount()));
    if (piece.empty()) return self->stream->end();
    self->stream->send(piece);
  }
};

}  // namespace

void Console::operate(const Found& found, const HttpRequest& request,
                      const HttpResponder& respond) {
  if (rules_ && found.operation != ApiOperation::PullLever) {
    const auto key = access_->key_of(request);
    static_cast<void>(rules_->look());  // /v1/rules reports a damaged log, which writes nothing
    const evidence::govern::Person* who = rules_->person(key);
    if (key && who == nullptr)
      return respond(problem(401, "not-signed-in", "You no longer have a role",
                             "your key was removed from the governance folder"));
    if (const std::string why = refusal(found.operation, who); !why.empty())
      return respond(problem(403, "not-allowed", "Your role does not allow this", why));
  }
  switch (found.operation) {
    case ApiOperation::ListRuns: {
      if (const Status listed = runs_.refresh(); !listed)
        return respond(runs_unreadable(listed.error()));
      return respond(json_text_answer(runs_.as_text()));
    }
    case ApiOperation::ListExplorations:
    case ApiOperation::GetExploration:
    case ApiOperation::GetExplorationReport:
      return operate_on_exploration(found, respond);
    case ApiOperation::ListExperiments:
      return respond(json_answer(experiments_.as_json()));
    case ApiOperation::PreviewExperiment:
      return preview(found.argument, request, respond);
    case ApiOperation::ListJobs:
      return respond(json_answer(work_->as_json()));
    case ApiOperation::QueueRun:
      return queue(request, respond);
    case ApiOperation::StopJob: {
      const auto number = read_whole_number<std::uint64_t>(found.argument);
      if (number && work_->stop(*number)) return respond(json_answer(work_->as_json()));
      return respond(problem(404, "no-such-job", "Nothing to stop",
                             "no queued or running job has this number"));
    }
    case ApiOperation::GetRules:
    case ApiOperation::GetLog:
    case ApiOperation::PullLever:
    case ApiOperation::DraftAct:
    case ApiOperation::SignAct:
      return operate_on_rules(found, request, respond);
    default:
      return operate_on_run(found, request, respond);
  }
}

void Console::operate_on_exploration(const Found& found, const HttpResponder& respond) {
  if (const Status listed = explorations_.refresh(); !listed)
    return respond(runs_unreadable(listed.error()));
  if (found.operation == ApiOperation::ListExplorations)
    return respond(json_answer(explorations_.as_json()));
  const ListedExploration* listed = explorations_.find(found.argument);
  if (listed == nullptr)
    return respond(problem(404, "no-such-exploration", "No such exploration",
                           "/v1/explorations lists their ids"));
  if (found.operation == ApiOperation::GetExploration)
    return respond(json_answer(exploration_page(*listed)));
  if (!listed->record)
    return respond(problem(409, "exploration-unreadable", "The exploration cannot be read",
                           listed->record.error().message));
  HttpResponse report = attachment(found.argument + ".html", kHtmlType);
  report.body = exploration_html(*listed->record, explore::stored_strength(listed->folder));
  respond(guarded(std::move(report)));
}

// In the folder of runs, or in an exploration there.
std::optional<fs::path> Console::find_run(const std::string& id) {
  if (auto known = runs_.find(id)) return known;
  if (auto known = explorations_.find_run(id)) return known;
  if (runs_.refresh() && runs_.find(id)) return runs_.find(id);
  return explorations_.refresh() ? explorations_.find_run(id) : std::nullopt;
}

void Console::operate_on_run(const Found& found, const HttpRequest& request,
                             const HttpResponder& respond) {
  const std::optional<fs::path> run_dir = find_run(found.argument);
  if (!run_dir)
    return respond(problem(404, "no-such-run", "No such run", "/v1/runs lists their ids"));
  switch (found.operation) {
    case ApiOperation::GetRun: {
      const auto picture = viewers_->picture(*run_dir);
      if (picture) return respond(json_answer(*picture));
      return respond(problem(503, "too-many-runs", "Too many runs are open",
                             "close a page, or try again in a minute"));
    }
    case ApiOperation::WatchRun:
      return watch(*run_dir, request, respond);
    case ApiOperation::GetVerdict:
      return verdict(*run_dir, respond);
    case ApiOperation::GetFirstScreen:
      return first_screen(*run_dir, respond);
    case ApiOperation::GetExplanation:
      return explain(*run_dir, respond,
                     [respond](const std::string& text) { respond(json_text_answer(text)); });
    case ApiOperation::StopRun:
      if (work_->stop(work_->job_of(found.argument))) return respond(json_answer(work_->as_json()));
      return respond(problem(409, "not-ours", "This run cannot be stopped from here",
                             "it has ended or was started elsewhere: stop it there with Ctrl-C"));
    case ApiOperation::MakeBundle:
      return make(Made::Bundle, *run_dir, respond);
    case ApiOperation::MakeReport:
      return make(Made::Report, *run_dir, respond);
    case ApiOperation::GetBundle:
      return download(Made::Bundle, found.argument, request, respond);
    default:
      return download(Made::Report, found.argument, request, respond);
  }
}

void Console::watch(const fs::path& run_dir, const HttpRequest& request,
                    const HttpResponder& respond) {
  if (!viewers_->has_room(run_dir))
    return respond(problem(503, "too-many-viewers", "Too many pages are open",
                           "close one, or try again in a minute"));
  HttpResponse head;
  head.content_type = "text/event-stream";
  head.headers.emplace_back("X-Accel-Buffering", "no");  // nginx would keep events back
  if (auto stream = server_->stream(request.id, guarded(std::move(head))))
    viewers_->watch(run_dir, std::move(stream));
}

void Console::verdict(const fs::path& run_dir, const HttpResponder& respond) const {
  const auto text = runtime::read_whole_file(run_dir / "verdict.json", kMaxRecordFileBytes);
  if (!text) return respond(no_verdict(404));
  respond(guarded({.body = std::string(text->begin(), text->end())}));
}

// In a child process: judging a long run here would block the emergency stop.
void Console::explain(const fs::path& run_dir, const HttpResponder& respond,
                      std::function<void(const std::string&)> explained) {
  if (state_of(run_dir) != RunState::Finished) return respond(no_verdict(409));
  const Status started = work_->explain(
      run_dir, [respond, explained = std::move(explained)](int code, const std::string& words) {
        if (code == 0 && Json::accept(words)) return explained(words);
        respond(problem(424, "not-made", "The run could not be explained", words));
      });
  if (!started) respond(busy(started.error()));
}

// Viewers may ask for it, so it has nothing else of the explanation. It is kept until the records
// change, because judging again takes a core from a live run.
void Console::first_screen(const fs::path& run_dir, const HttpResponder& respond) {
  const std::optional<Hash32> stamp = stamp_of_records(run_dir);
  if (const auto known = first_screens_.find(run_dir);
      known != first_screens_.end() && known->second.records == stamp)
    return respond(json_answer(known->second.answer));
  explain(run_dir, respond, [this, run_dir, stamp, respond](const std::string& text) {
    const Json explanation = parse_shallow<Json>(text);
    Json out = Json::object();
    out["first_screen"] =
        explanation.is_object() ? explanation.value("first_screen", Json()) : Json();
    if (first_screens_.size() >= kMaxFirstScreensKept) first_screens_.clear();
    if (stamp) first_screens_[run_dir] = {*stamp, out};
    respond(json_answer(out));
  });
}

// ---- bundle and report ----

void Console::make(Made what, const fs::path& run_dir, const HttpResponder& respond) {
  if (state_of(run_dir) != RunState::Finished) return respond(no_verdict(409));
  const Status started = work_->make(what, run_dir, [respond](int code, const std::string& words) {
    if (code == 0) return respond(json_answer({{"made", true}}, 201));
    respond(problem(424, "not-made", "The file could not be created", words));
  });
  if (!started) respond(busy(started.error()));
}

void Console::download(Made what, const std::string& run_id, const HttpRequest& request,
                       const HttpResponder& respond) {
  const fs::path path = work_->made_file(what, run_id);
  auto download = std::make_shared<Download>();
  download->file.open(path, std::ios::binary);
  std::error_code failed;
  const auto size = fs::file_size(path, failed);
  if (!download->file || failed)
    return respond(problem(404, "not-made", "No such file yet", "POST to this path first"));
  HttpResponse head =
      attachment(path.filename().string(), what == Made::Bundle ? "application/x-tar" : kHtmlType);
  head.headers.emplace_back("Content-Length", std::to_string(size));
  download->stream = server_->stream(request.id, guarded(std::move(head)));
  if (download->stream) download->stream->on_taken([download] { Download::go_on(download); });
}

// ---- starting runs ----

void Console::preview(const std::string& id, const HttpRequest& request,
                      const HttpResponder& respond) {
  const ExperimentFile* file = experiments_.find(id);
  if (file == nullptr) return respond(no_such_experiment());
  Json wanted = Json::object();
  for (const auto& [name, value] : request.query) wanted[name] = value;
  const Result<RunOrder> order = order_of(*file, wanted);
  if (!order) return respond(problem(400, "bad-request", "Invalid request", order.error().message));
  const Status started = work_->preview(*order, [respond](int code, const std::string& words) {
    respond(json_answer({{"code", code}, {"said", words}}));
  });
  if (!started) respond(busy(started.error()));
}

Result<RunOrder> Console::ordered_run(const Json& wanted) {
  const ExperimentFile* file = experiments_.find(string_member(wanted, "experiment"));
  if (file == nullptr)
    return Error{ErrorKind::Usage, "`experiment` must be an id that /v1/experiments lists"};
  if (!file->defect.empty()) return Error{ErrorKind::Usage, file->defect};
  return order_of(*file, wanted);
}

void Console::queue(const HttpRequest& request, const HttpResponder& respond) {
  const Json wanted = parse_shallow<Json>(request.body);
  const std::string id = string_member(wanted, "experiment");
  if (id.empty())
    return respond(problem(400, "bad-request", "The body names no experiment",
                           R"(send {"experiment": ID, "seed": N, "duration_s": N})"));
  const ExperimentFile* file = experiments_.find(id);
  if (file == nullptr) return respond(no_such_experiment());
  if (!file->defect.empty())
    return respond(problem(422, "bad-experiment", "Invalid experiment file", file->defect));
  Result<RunOrder> order = order_of(*file, wanted);
  if (!order) return respond(problem(400, "bad-request", "Invalid request", order.error().message));
  const auto number = work_->queue(std::move(order).value());
  if (!number)
    return respond(problem(409, "queue-full", "The queue is full", number.error().message));
  respond(json_answer({{"number", *number}}, 202));
}

}  // namespace roulette::chaos::view::serve
