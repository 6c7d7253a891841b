// `roulette bundle`: a finished run, an exploration or a comparison as one signed file.
#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/cli/command.h"
#include "chaos/cli/report.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/bundle_kind.h"
#include "chaos/evidence/exploration/contents.h"
#include "chaos/evidence/exploration/exploration_bundle.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/evidence/govern/time_authority.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/registry.h"
#include "chaos/judge/verdict_summary.h"
#include "common/base/strings.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct BundleOptions {
  std::string run_dir, key, out_file, time_stamp, web_dir, tsa_url, govern;
  std::map<std::string, bool> kinds;  // by the name of each evidence::BundleKind: its flag
  bool compress = false, unmasked = false;
};

constexpr std::size_t kMaxTimeStamp = 1 << 20, kMaxJournalBytes = 256 << 20;

// Whether a release before masking wrote it. A damaged folder is refused later, with the reason.
bool may_reveal_secrets(const fs::path& folder) {
  if (explore::is_exploration(folder)) {
    const Result<explore::Exploration> read = explore::read_exploration(folder);
    if (!read) return false;
    if (std::error_code error; std::ranges::none_of(read->runs, evidence::has_verdict))
      return !fs::exists(folder / experiment::kMaskKeyFile, error);
    return std::ranges::any_of(read->runs, [&folder](const explore::RunEntry& run) {
      return evidence::has_verdict(run) && may_reveal_secrets(folder / run.folder);
    });
  }
  const Result<Bytes> text = runtime::read_whole_file(folder / "journal.json", kMaxJournalBytes);
  const json journal = parse_shallow<json>(text ? std::string(text->begin(), text->end()) : "");
  return journal.is_object() && !journal.contains("masked");
}

Result<int> bundle_exploration(const BundleOptions& options, const std::string& out,
                               const OperatorKey& key, evidence::Packing packing) {
  const auto governance = evidence::govern::folder_to_manage(options.govern);
  // Usage: there is no governance.
  if (!governance && governance.error().kind != ErrorKind::Usage) return governance.error();
  if (governance) {
    auto log = evidence::govern::intact_log_text(*governance);
    if (!log) return log.error();
    packing.audit_log = std::move(*log);
  }
  const auto made = evidence::make_exploration_bundle(options.run_dir, out, key, packing);
  if (!made) return made.error();
  std::cerr << "an exploration of " << counted(made->exploration->runs.size(), "run")
            << ", verdict " << judge::verdict_name(made->verdict()) << ", signed by "
            << made->bundle.signer << "\n";
  std::cout << out << "\n";
  return kExitPass;
}

// The kind whose flag was given; empty if none was.
std::string chosen_kind(const BundleOptions& options) {
  for (const auto& [name, given] : options.kinds) {
    if (given) return name;
  }
  return "";
}

// Null for a run or an exploration.
const evidence::BundleKind* kind_of_folder(const BundleOptions& options) {
  for (const auto& [name, kind] : experiment::registry().all<evidence::BundleKind>()) {
    std::error_code unused;
    if (!kind->marker.empty() && fs::exists(fs::path(options.run_dir) / kind->marker, unused) &&
        !fs::exists(fs::path(options.run_dir) / "journal.json", unused))
      return kind;
  }
  return experiment::registry().find<evidence::BundleKind>(chosen_kind(options));
}

Result<int> bundle_of_kind(const evidence::BundleKind& kind, const std::string& folder,
                           const std::string& out, const OperatorKey& key,
                           const evidence::Packing& packing) {
  const Result<std::string> lines = kind.make(folder, out, key, packing);
  if (!lines) return lines.error();
  std::cerr << *lines << "signed by " << fingerprint(key.public_key()) << "\n";
  std::cout << out << "\n";
  return kExitPass;
}

Result<int> sign_and_pack(const BundleOptions& options, const std::string& out,
                          evidence::Packing packing) {
  const Result<fs::path> path = options.key.empty() ? default_key_path() : fs::path(options.key);
  if (!path) return path.error();
  const auto key = read_operator_key(*path);
  if (!key) return key.error();
  const auto stamp = options.time_stamp.empty()
                         ? Bytes()
                         : runtime::read_whole_file(options.time_stamp, kMaxTimeStamp);
  if (!stamp) return Error{ErrorKind::Usage, stamp.error().message};
  if (!options.time_stamp.empty()) {
    if (stamp->empty())
      return Error{ErrorKind::Usage, "--time-stamp: " + options.time_stamp + " is empty"};
    packing.time_stamp = [&](std::string_view) { return as_time_stamp_response(*stamp); };
  }
  if (const evidence::BundleKind* kind = kind_of_folder(options))
    return bundle_of_kind(*kind, options.run_dir, out, *key, packing);
  if (!options.unmasked && may_reveal_secrets(options.run_dir))
    return Error{ErrorKind::Preflight,
                 options.run_dir +
                     " was recorded before version 0.4.0, so its experiment.yaml and the output "
                     "and responses in its records may have secrets: run the experiment again, or "
                     "read the records and add --unmasked"};
  if (explore::is_exploration(options.run_dir))
    return bundle_exploration(options, out, *key, packing);
  // The page is for the reader, not part of the proof: a bundle can do without it, and says why.
  // A time stamp covers the files that existed when it was requested, so none may be added.
  Status report;
  if (options.time_stamp.empty()) {
    packing.make_page = [&](const std::string& model) {
      const fs::path page = fs::path(options.run_dir) / "report.html";
      report = render_report(model, page.string(), options.web_dir);
      return report.ok();
    };
  }
  const auto bundle = evidence::write_bundle(options.run_dir, out, *key, packing);
  if (!bundle) return bundle.error();
  if (!report) std::cerr << "bundled without report.html: " << report.error().message << "\n";
  std::cerr << bundle->files << " files, verdict " << judge::verdict_name(bundle->verdict.verdict)
            << ", signed by " << fingerprint(key->public_key()) << "\n";
  for (const std::string& line : judge::other_result_lines(bundle->verdict))
    std::cerr << line << "\n";
  std::cout << out << "\n";
  return kExitPass;
}

Result<std::optional<evidence::govern::TimeAuthority>> authority_to_ask(
    const BundleOptions& options) {
  if (!options.time_stamp.empty()) return std::optional<evidence::govern::TimeAuthority>();
  if (!options.tsa_url.empty()) {
    const Status valid = evidence::govern::check_authority_url(options.tsa_url);
    if (!valid) return valid.error().with_context("--tsa-url");
    return std::optional(evidence::govern::TimeAuthority{options.tsa_url, ""});
  }
  if (!options.govern.empty())
    if (const auto log = evidence::govern::log_text(options.govern); !log) return log.error();
  const auto folder = evidence::govern::folder_to_manage(options.govern);
  if (folder) return evidence::govern::read_time_authority(*folder);
  if (folder.error().kind != ErrorKind::Usage)  // Usage: there is no governance
    std::cerr << "warning: no time stamp is requested: " << folder.error().message << "\n";
  return std::optional<evidence::govern::TimeAuthority>();
}

Result<int> bundle_command(const BundleOptions& options) {
  const auto configured = authority_to_ask(options);
  if (!configured) return configured.error();
  const std::optional<evidence::govern::TimeAuthority>& authority = *configured;
  const std::string kind = chosen_kind(options);
  const std::string suffix =
      (kind.empty() ? "" : "-" + kind) + (options.compress ? ".tar.gz" : ".tar");
  const std::string out = options.out_file.empty()
                              ? (fs::path(options.run_dir) / "").parent_path().string() + suffix
                              : options.out_file;
  Result<TimeStamp> stamp = Error{};
  const auto request_stamp = [&](std::string_view envelope) -> std::string {
    if (!authority) return "";
    const auto issued =
        evidence::govern::request_stamp(*authority, crypto::sha256(as_bytes(envelope)));
    stamp = issued ? Result<TimeStamp>(issued->stamp) : issued.error();
    return issued ? issued->token : "";
  };
  Result<int> code = sign_and_pack(options, out, {options.compress, request_stamp});
  if (!code || !authority) return code;
  if (!stamp)
    return Error{ErrorKind::Preflight, out + " was written without a time stamp: " +
                                           stamp.error().message + ". Bundle it again later"};
  std::cerr << "time-stamped at " << evidence::govern::utc_text(stamp->unix_s) << "\n";
  return code;
}

const Registration kBundleCommand(Task::Evidence, "bundle", [](Command& c) {
  c.summary = "Pack a run, an exploration or a comparison into one signed file for an auditor";
  c.example = "roulette bundle runs/RUN --out evidence.tar";
  auto& o = c.runs(bundle_command);
  c.text("RUN", o.run_dir, "Folder of a finished run, an exploration or a comparison").required();
  for (const auto& [name, kind] : experiment::registry().all<evidence::BundleKind>()) {
    if (kind->marker.empty()) c.toggle("--" + name, o.kinds[name], kind->flag_help);
  }
  c.toggle("--compress", o.compress, "Compress the bundle with gzip, into RUN.tar.gz");
  c.toggle("--unmasked", o.unmasked,
           "Bundle records from before version 0.4.0, with any secrets that they have");
  c.text("--out FILE", o.out_file, "Write the bundle here").by_default("RUN.tar");
  c.text("--time-stamp FILE", o.time_stamp,
         "Include this RFC 3161 response for the bundle's statement.dsse.json");
  c.text("--tsa-url URL", o.tsa_url, "Request a time stamp from this RFC 3161 authority")
      .or_environment("ROULETTE_TSA_URL")
      .by_default("that of the governance folder, if it has one");
  add_actor_flags(c, o.govern, o.key);
  c.text("--web FOLDER", o.web_dir, "Render report.html with render.mjs from this folder")
      .or_environment("ROULETTE_WEB")
      .by_default("the installed one");
});

}  // namespace
}  // namespace roulette::chaos::cli
