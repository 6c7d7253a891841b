// `roulette report`: one HTML page of a finished run.
//
// The page is made by chaos/evidence/web/render.mjs (Node.js, ECharts) of report.json, which is
// made here from the records. The page of an exploration is made of its explore.json.
#include <array>
#include <filesystem>
#include <iostream>

#include "chaos/base/files/file_writer.h"
#include "chaos/base/files/record_file.h"
#include "chaos/base/files/temporary_path.h"
#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/cli/command.h"
#include "chaos/cli/report.h"
#include "chaos/evidence/attached.h"
#include "chaos/evidence/bundle_files.h"
#include "chaos/explore/record/stored_strength.h"
#include "chaos/view/exploration/views.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct ReportOptions {
  std::string run_dir, out_file, web_dir;
  std::string matrix, mutants, compare;  // results to attach
  bool pdf = false;
};

constexpr int kProgramLimitS = 120;
constexpr std::size_t kMaxAttached = std::size_t{64} << 20;
constexpr const char* kBrowsers[] = {"chromium", "chromium-browser", "google-chrome"};

// Bounded: a browser may wait for ever for what this machine has not.
Status run_program(const std::string& what, std::vector<std::string> argv, const fs::path& page) {
  argv.insert(argv.begin(), {"/usr/bin/timeout", std::to_string(kProgramLimitS)});
  const fs::path said = page.string() + ".log";
  const Status done = run_into(argv, said);
  std::error_code ignored;
  for (const fs::path& litter : {said, fs::path(said.string() + ".stderr")})
    fs::remove(litter, ignored);
  return done ? done : done.error().with_context(what + " failed");
}

Result<fs::path> web_folder(const std::string& given) {
  if (!given.empty()) return fs::path(given);
  if (const auto found = shipped(Shipped::ReportPage)) return *found;
  return Error{ErrorKind::Preflight,
               "cannot find render.mjs, because this program was copied out of its installation or "
               "checkout: name the folder that contains it with --web"};
}

Status render(const fs::path& web, const fs::path& model, const fs::path& page) {
  const std::optional<fs::path> node = program_on_path("node");
  if (!node)
    return Error{ErrorKind::Preflight,
                 "a report needs Node.js (18 or newer) on PATH: apt-get install nodejs"};
  std::error_code error;
  if (!fs::exists(web / "node_modules/echarts/package.json", error))
    return Error{ErrorKind::Preflight, "a report needs ECharts in " + web.string() +
                                           "/node_modules: `tools/report RUN` installs it"};
  return run_program("the page of the report",
                     {node->string(), (web / "render.mjs").string(), model.string(), page.string()},
                     page);
}

Status print_to_pdf(const fs::path& page) {
  for (const char* name : kBrowsers) {
    const std::optional<fs::path> browser = program_on_path(name);
    if (!browser) continue;
    const fs::path pdf = fs::path(page).replace_extension(".pdf");
    const Status printed = run_program(
        "printing the report",
        {browser->string(), "--headless=new", "--no-sandbox", "--disable-gpu",
         "--no-pdf-header-footer", "--print-to-pdf=" + pdf.string(),
         "file://" + fs::absolute(page).string()},
        page);
    if (printed) std::cout << pdf.string() << "\n";
    return printed;
  }
  return Error{ErrorKind::Preflight, "--pdf needs Chromium: apt-get install chromium"};
}

// All are looked at before the first is copied.
Status attach(const ReportOptions& options) {
  const std::array<std::pair<const std::string*, const char*>, 3> wanted{
      {{&options.matrix, evidence::kMatrixFile},
       {&options.mutants, evidence::kMutantsFile},
       {&options.compare, evidence::kCompareFile}}};
  std::array<std::string, 3> texts;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (wanted[i].first->empty()) continue;
    if (explore::is_exploration(options.run_dir))
      return Error{ErrorKind::Usage, "--matrix, --mutants and --compare need the folder of a run, "
                                     "but " + options.run_dir + " is an exploration"};
    const auto content = runtime::read_whole_file(*wanted[i].first, kMaxAttached);
    if (!content) return Error{ErrorKind::Usage, content.error().message};
    texts[i].assign(content->begin(), content->end());
    if (texts[i].empty()) return Error{ErrorKind::Usage, *wanted[i].first + " is empty"};
  }
  const Status shown = evidence::check_attached({texts[0], texts[1], texts[2]});
  if (!shown) return Error{ErrorKind::Usage, "cannot attach: " + shown.error().message};
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (texts[i].empty()) continue;
    const fs::path to = fs::path(options.run_dir) / wanted[i].second;
    std::error_code error;
    fs::create_directory(to.parent_path(), error);
    if (const Status kept = runtime::write_file_durably(to, as_bytes(texts[i]), 0644); !kept)
      return kept;
  }
  return {};
}

Result<std::string> report_model(const std::string& run_dir) {
  const auto files = evidence::RunFiles::read(run_dir);
  if (!files) return files.error();
  const auto derived = evidence::derive(*files, run_dir);
  if (!derived) return derived.error();
  if (!derived->attached_defect.empty())
    return Error{ErrorKind::Preflight, run_dir + "/" + derived->attached_defect};
  return derived->report;
}

Result<int> report_command(const ReportOptions& options) {
  if (const Status attached = attach(options); !attached) return attached.error();
  const std::string page = options.out_file.empty()
                               ? (fs::path(options.run_dir) / "report.html").string()
                               : options.out_file;
  if (const Status made = make_report(options.run_dir, page, options.web_dir); !made)
    return made.error();
  std::cout << page << "\n";
  if (!options.pdf) return kExitPass;
  const Status printed = print_to_pdf(page);
  return printed ? Result<int>(kExitPass) : printed.error();
}

const Registration kReportCommand(Task::Results, "report", [](Command& c) {
  c.summary = "Write a finished run or an exploration as one HTML page";
  c.details =
      "The page of a run needs Node.js. Attached files are copied to RUN/attached/, shown on the "
      "page and bundled.";
  c.example = "roulette report runs/RUN --pdf";
  auto& o = c.runs(report_command);
  c.text("RUN", o.run_dir, "Folder of a run or of an exploration").required();
  c.text("--out FILE", o.out_file, "Write the page here").by_default("RUN/report.html");
  c.toggle("--pdf", o.pdf, "Also print it to an A4 PDF with Chromium");
  c.text("--matrix FILE", o.matrix, "Attach this matrix.json");
  c.text("--mutants FILE", o.mutants, "Attach this output of `roulette mutants --json`");
  c.text("--compare FILE", o.compare, "Attach this compare.json");
  c.text("--web FOLDER", o.web_dir, "Render report.html with render.mjs from this folder")
      .or_environment("ROULETTE_WEB")
      .by_default("the installed one");
});

}  // namespace

Status make_report(const std::string& run_dir, const std::string& page,
                   const std::string& web_dir) {
  if (explore::is_exploration(run_dir)) {
    const Result<explore::Exploration> exploration = explore::read_exploration(run_dir);
    if (!exploration) return exploration.error();
    const std::string text =
        view::exploration_html(*exploration, explore::stored_strength(run_dir));
    return runtime::write_file_durably(page, as_bytes(text), 0644);
  }
  if (const Result<fs::path> web = web_folder(web_dir); !web) return web.error();  // before judging
  const Result<std::string> model = report_model(run_dir);
  if (!model) return model.error();
  return render_report(*model, page, web_dir);
}

Status render_report(const std::string& model, const std::string& page,
                     const std::string& web_dir) {
  const Result<fs::path> web = web_folder(web_dir);
  if (!web) return web.error();
  const auto scratch = files::make_temporary_folder("roulette-report");
  if (!scratch) return scratch.error();
  const fs::path source = (*scratch)->path() / evidence::kReportModelFile;
  const fs::path draft = (*scratch)->path() / evidence::kReportFile;
  Status done = files::write_scratch_file(source, files::producer_of(model));
  if (done) done = render(*web, source, draft);
  if (!done) return done;
  const auto content = [&](const files::Sink& out) { return files::read_record(draft, out); };
  return files::write_atomically(page, content, {});
}

}  // namespace roulette::chaos::cli
