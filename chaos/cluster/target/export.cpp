// Exporting the records: see export.h.
#include "chaos/cluster/target/export.h"

#include <algorithm>
#include <fstream>
#include <future>

#include "chaos/base/process/program_answer.h"
#include "chaos/cluster/target/event_merge.h"
#include "common/bitcoin/address.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr Duration kExportCallLimit = seconds(10);

// A record file whose first line names its format.
std::ofstream begin_record(const fs::path& file, const char* format) {
  std::ofstream out(file);
  out << json{{"format", format}, {"version", 1}}.dump() << "\n";
  return out;
}

Status end_record(std::ofstream& out, const std::string& name) {
  return out.flush() ? Status{} : Error{ErrorKind::Io, name + " could not be written"};
}

Result<std::string> address_of(const std::string& script_hex) {
  const auto script = from_hex(script_hex);
  if (!script) return Error{ErrorKind::Corrupt, "a withdrawal's script is not hex"};
  return bitcoin::address_from_script(*script);
}

// Writes every signed withdrawal of one replica's export. Returns whether it applied EndOfRun.
Result<bool> write_transactions_of(const fs::path& source, const fs::path& to) {
  std::ifstream file(source);
  auto out = begin_record(to, "roulette-transactions");
  bool closed = false;
  std::size_t number = 0;
  for (std::string text; std::getline(file, text);) {
    ++number;
    // Most of the file. The judge reads these lines.
    if (text.starts_with(R"({"type":"entry")") || text.starts_with(R"({"type":"posting")"))
      continue;
    const json line = json::parse(text, nullptr, false);
    if (!line.is_object())
      return Error{ErrorKind::Corrupt,
                   source.string() + ":" + std::to_string(number) + ": not a JSON object"};
    if (line.value("type", "") == "state" && line.value("closed", false)) closed = true;
    if (line.value("type", "") != "withdrawal" || line.value("signed_tx", "").empty()) continue;
    const auto address = address_of(line.value("script", ""));
    if (!address) return address.error();
    out << json{{"withdrawal_id", line.at("withdrawal_id")},
                {"idempotency_key", line.at("key")},
                {"address", *address},
                {"amount_sat", line.at("amount_sat")},
                {"txid", line.at("txid")},
                {"hex", line.at("signed_tx")},
                {"prevouts", line.at("prevouts")}}
               .dump()
        << "\n";
  }
  if (!file.eof()) return Error{ErrorKind::Io, source.string() + " cannot be read"};
  if (Status written = end_record(out, to.filename()); !written) return written.error();
  return closed;
}

// From the export that others are compared with: the first that applied EndOfRun; one that was lost
// on the way lacks what came later. Without any, the first there is.
Status write_transactions(const ClusterFiles& files, const fs::path& to) {
  std::vector<fs::path> sources;
  for (const auto& [name, argv] : files.exports) {
    const fs::path source = files.state / (name.text() + ".ndjson");
    if (name.role == Role::Ledger && fs::exists(source)) sources.push_back(source);
  }
  if (sources.empty())
    return Error{ErrorKind::Io,
                 "no ledger replica could be exported, so there is no transactions.ndjson"};
  sources.push_back(sources.front());
  for (const fs::path& source : sources) {
    const Result<bool> closed = write_transactions_of(source, to);
    if (!closed) return closed.error();
    if (*closed) break;
  }
  return {};
}

Status merge_events(const ClusterFiles& files, const fs::path& to) {
  std::vector<EventSource> sources{{files.work / "tool-0.events.ndjson", "tool-0"}};
  for (const ProcessSpec& spec : files.specs) {
    if (spec.control)
      sources.push_back({files.work / spec.name.text() / "events.ndjson", spec.name.text()});
  }
  auto out = begin_record(to, "roulette-events");
  if (Status merged = merge_event_logs(sources, out); !merged) return merged;
  return end_record(out, to.filename());
}

// A record that stops halfway must not be mistaken for a complete one.
Status write_or_remove(Status (*write)(const ClusterFiles&, const fs::path&),
                       const ClusterFiles& files, const fs::path& to) {
  const Status written = write(files, to);
  std::error_code ignored;
  if (!written) fs::remove(to, ignored);
  return written;
}

// Each replica replays its whole log for its export, so the replicas run side by side.
Status export_processes(const ClusterFiles& files) {
  std::vector<std::future<Status>> exports;
  for (const auto& entry : files.exports) {
    const ProcessName name = entry.first;
    exports.push_back(std::async(
        name.role == Role::Ledger ? std::launch::async : std::launch::deferred, [&files, name] {
          return export_process(files, name, files.state / (name.text() + ".ndjson"));
        }));
  }
  Status first;
  for (auto& one : exports)
    if (const Status done = one.get(); first.ok()) first = done;
  return first;
}

// What the signers' token modules answered otherwise than a token would, by their own record.
Status export_tokens(const ClusterFiles& files) {
  if (!files.faulty_tokens) return {};
  for (const ProcessSpec& spec : files.specs) {
    if (spec.name.role != Role::Signer) continue;
    auto out =
        begin_record(files.state / ("token-" + spec.name.text() + ".ndjson"), "roulette-token");
    std::ifstream record(token_control(files, spec.name).string() + ".faults");
    for (std::string line; std::getline(record, line);) out << line << "\n";
    if (Status written = end_record(out, "the tokens' records"); !written) return written;
  }
  return {};
}

// What each process said on stderr, kept when work/ goes.
void keep_logs(const ClusterFiles& files) {
  const fs::path logs = fs::path(files.run_dir) / "logs";
  std::error_code ignored;
  fs::create_directories(logs, ignored);
  for (const ProcessSpec& spec : files.specs) {
    fs::copy_file(spec.stderr_path, logs / (spec.name.text() + ".log"),
                  fs::copy_options::overwrite_existing, ignored);
  }
}

}  // namespace

Status run_to_file(const std::string& what, const std::vector<std::string>& argv,
                   const fs::path& to) {
  const Status done = run_into(argv, to);
  return done ? done : Error{ErrorKind::Io, what + " failed: " + done.error().message};
}

Status export_chain(regtest::Node& node, const ClusterFiles& files) {
  const auto height = node.wait("getblockcount", json::array(), kExportCallLimit);
  if (!height) return height.error();
  auto out = begin_record(files.state / "chain.ndjson", "roulette-chain");
  for (std::int64_t at = 0; at <= height->get<std::int64_t>(); ++at) {
    const auto hash = node.wait("getblockhash", json::array({at}), kExportCallLimit);
    if (!hash) return hash.error();
    const auto hex = node.wait("getblock", json::array({*hash, 0}), kExportCallLimit);
    if (!hex) return hex.error();
    out << json{{"height", at}, {"hash", *hash}, {"hex", *hex}}.dump() << "\n";
  }
  return end_record(out, "chain.ndjson");
}

Status export_process(const ClusterFiles& files, const ProcessName& name, const fs::path& to) {
  for (const auto& [exported, argv] : files.exports)
    if (exported == name) return run_to_file("export of " + name.text(), argv, to);
  return Error{ErrorKind::Internal, name.text() + " has no export"};
}

Status export_records(const ClusterFiles& files) {
  Status first;
  const auto keep_first = [&first](const Status& status) {
    if (first.ok() && !status.ok()) first = status;
  };
  keep_logs(files);
  auto merged = std::async(std::launch::async, [&files] {
    return write_or_remove(merge_events, files, fs::path(files.run_dir) / "events.ndjson");
  });
  keep_first(export_processes(files));
  keep_first(export_tokens(files));
  keep_first(write_or_remove(write_transactions, files, files.state / "transactions.ndjson"));
  keep_first(merged.get());
  return first;
}

}  // namespace roulette::chaos::cluster
