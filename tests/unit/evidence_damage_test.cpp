// A damaged record never reads as a clean run: neither to `judge` nor to `verify`.
//
// Invariant: of whatever files a finished run has, each is lost, emptied and damaged by line at its
// ends, in its middle and at drawn places; then every digest and signature is made to fit, so that
// only the records themselves can show it. What may pass all the same stands in kHarmless with its
// reason. Values that were changed are tools/check-evidence's part.
#include <catch2/catch.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <iostream>
#include <set>

#include "chaos/base/attestation/run_identity.h"
#include "chaos/base/text/words.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/bundle_files.h"
#include "chaos/evidence/statement.h"
#include "chaos/evidence/views.h"
#include "chaos/experiment/prng.h"
#include "chaos/judge/run_journal.h"
#include "common/base/whole_number.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"
#include "tests/sanitized.h"
#include "tests/unit/finished_run.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;
using judge::test::Finished;
using judge::test::put;
using judge::test::Run;
using judge::test::text_of;

// Of each story; a judgement takes some 20 ms. By hand: ROULETTE_DAMAGES=5000 ROULETTE_SEED=2.
constexpr std::uint64_t kDamages = roulette::test::kSanitized ? 80 : 200, kSeed = 1;

std::uint64_t wanted(const char* variable, std::uint64_t otherwise) {
  const char* const given = std::getenv(variable);
  return given == nullptr ? otherwise : read_whole_number<std::uint64_t>(given).value();
}

// "file:damage" (globs) that may pass once everything was made to fit -> why.
struct Harmless {
  const char* what;
  const char* why;
};
constexpr const char* kSet = "a set: each line says of what and when it is, wherever it stands";
constexpr const char* kLast = "the last phase begins behind all that is judged";
constexpr const char* kHold = "the hold, which has its own times, and the last block";
constexpr Harmless kHarmless[] = {
    {"verdict.json: *", "`judge` makes it anew; `verify` compares it"},
    {"identity.dsse.json: missing", "the verdict comes before it; `verify` asks for it"},
    {"experiment.yaml: *", "what was asked for stands in no other record: signatures keep it"},
    {"state/transactions.ndjson: swapped*", kSet},
    {"state/ledger-*: swapped*", kSet},
    {"faults.ndjson: swapped*", kSet},
    {"history.ndjson: swapped*", kSet},
    {"state/token-*: swapped*", kSet},
    {"state/taps.ndjson: swapped*", kSet},
    {"state/statuses.ndjson: swapped*", kSet},
    {"state/payments.ndjson: swapped*", kSet},
    {"state/blocks.ndjson: swapped*, line 5:*", kHold},
    {"state/blocks.ndjson: swapped far, line 6:*", kHold},
    {"events.ndjson: swapped*", "two of the same microsecond"},
    {"events.ndjson: lost*\"event\":\"phase\"*", kLast},
    {"events.ndjson: cut before*\"event\":\"phase\"*", kLast},
};

// ---- damage ----

using Lines = std::vector<std::string>;  // with their line feeds

Lines lines_of(const std::string& text) {
  Lines lines;
  for (std::size_t from = 0; from < text.size();) {
    const std::size_t end = std::min(text.find('\n', from), text.size() - 1) + 1;
    lines.push_back(text.substr(from, end - from));
    from = end;
  }
  return lines;
}

std::string text_of_lines(const Lines& lines) {
  std::string text;
  for (const std::string& line : lines) text += line;
  return text;
}

struct Kind {
  const char* name;
  void (*damage)(Lines& lines, std::size_t at, experiment::Prng& draw);
};
std::size_t within(const std::string& line, experiment::Prng& draw) {
  return 1 + draw.below(line.size() - 1);
}
const Kind kKinds[] = {
    {"lost",
     [](Lines& lines, std::size_t at, experiment::Prng&) {
       lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(at));
     }},
    {"twice",
     [](Lines& lines, std::size_t at, experiment::Prng&) {
       lines.insert(lines.begin() + static_cast<std::ptrdiff_t>(at), std::string(lines[at]));
     }},
    {"swapped",
     [](Lines& lines, std::size_t at, experiment::Prng&) {
       std::swap(lines[at], lines[at + 1 < lines.size() ? at + 1 : at - 1]);
     }},
    {"swapped far",
     [](Lines& lines, std::size_t at, experiment::Prng& draw) {
       std::swap(lines[at], lines[draw.below(lines.size())]);
     }},
    {"half",
     [](Lines& lines, std::size_t at, experiment::Prng& draw) {
       lines[at] = lines[at].substr(0, within(lines[at], draw)) + "\n";
     }},
    {"torn",
     [](Lines& lines, std::size_t at, experiment::Prng& draw) {
       lines[at].resize(within(lines[at], draw));
       lines.resize(at + 1);
     }},
    {"cut before", [](Lines& lines, std::size_t at, experiment::Prng&) { lines.resize(at); }},
    {"a block of zeros",
     [](Lines& lines, std::size_t at, experiment::Prng& draw) {
       const std::size_t from = within(lines[at], draw) - 1;
       std::fill(lines[at].begin() + static_cast<std::ptrdiff_t>(from), lines[at].end() - 1, '\0');
     }},
    {"glued to the next",
     [](Lines& lines, std::size_t at, experiment::Prng&) { lines[at].pop_back(); }},
};

struct Damaged {
  std::string file, what;
  std::optional<std::string> text;  // nothing: the file is gone
};

std::vector<std::string> files_of(const std::string& folder) {
  std::vector<std::string> files;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if (entry.is_regular_file()) files.push_back(fs::relative(entry.path(), folder).string());
  }
  std::sort(files.begin(), files.end());
  return files;
}

// A file of the run with a line of it damaged: the first, the last, or any.
Damaged damage_drawn(const std::map<std::string, std::string>& files, experiment::Prng& draw) {
  for (;;) {
    const auto drawn = static_cast<std::ptrdiff_t>(draw.below(files.size()));
    const auto file = std::next(files.begin(), drawn);
    const Lines lines = lines_of(file->second);
    const Kind& kind = kKinds[draw.below(std::size(kKinds))];
    const std::size_t places[] = {0, lines.size() - 1, draw.below(lines.size())};
    const std::size_t at = places[draw.below(std::size(places))];
    if (lines.size() < 2 || lines[at].size() < 2) continue;
    Lines damaged = lines;
    kind.damage(damaged, at, draw);
    std::string text = text_of_lines(damaged);
    if (text == file->second) continue;
    const std::string begin = lines[at].substr(0, std::min<std::size_t>(lines[at].size() - 1, 60));
    return {file->first, std::string(kind.name) + ", line " + std::to_string(at + 1) + ": " + begin,
            std::move(text)};
  }
}

std::vector<Damaged> damages_of(const std::map<std::string, std::string>& files,
                                std::uint64_t count, experiment::Prng& draw) {
  std::vector<Damaged> out;
  for (const auto& [file, text] : files) {
    out.push_back({file, "missing", {}});
    out.push_back({file, "emptied", ""});
  }
  while (out.size() < count) out.push_back(damage_drawn(files, draw));
  return out;
}

// ---- what somebody does who has every key ----

// The journal's digests are those of what stands there now, and the cluster signed it.
void make_fit(const std::string& folder, const std::string& damaged,
              const std::function<void()>& sign) {
  json journal = json::parse(text_of(folder + "/journal.json"), nullptr, false);
  if (damaged != "journal.json" && journal.is_object()) {
    const json before = journal["records"];
    for (const auto& [name, digest] : before.items()) {
      if (!fs::exists(folder + "/" + name))
        journal["records"].erase(name);
      else
        journal["records"][name] = to_hex(crypto::sha256(as_bytes(text_of(folder + "/" + name))));
    }
    put(folder, "journal.json", journal.dump(2) + "\n");
  }
  if (damaged != kIdentityFile) sign();
}

// A judge that did not survive its records is reported like one that believed them.
bool passes(const std::string& folder) {
  try {
    const auto verdict = judge::judge_folder(folder);
    return verdict && verdict->verdict == judge::VerdictKind::Pass;
  } catch (const std::exception& error) {
    std::cerr << "the judge threw: " << error.what() << std::endl;
    return true;
  }
}

const char* excuse(const std::string& what) {
  for (const Harmless& known : kHarmless) {
    if (chaos::glob_match(known.what, what)) return known.why;
  }
  return nullptr;
}

// The run of each story stands whole again after each damage.
class Folder {
 public:
  explicit Folder(std::string path) : path_(std::move(path)) {
    for (const std::string& file : files_of(path_))
      whole_.emplace(file, text_of(path_ + "/" + file));
  }
  void damage(const Damaged& damaged) const {
    if (damaged.text)
      put(path_, damaged.file, *damaged.text);
    else
      fs::remove(path_ + "/" + damaged.file);
  }
  void restore(const std::string& file) const {
    for (const std::string& name : {file, std::string("journal.json"), std::string(kIdentityFile)})
      if (whole_.contains(name)) put(path_, name, whole_.at(name));
  }
  // How many of some damages passed, each reported, once everything was made to fit around it.
  [[nodiscard]] std::size_t passed(const std::string& name,
                                   const std::function<void()>& sign) const {
    const std::uint64_t seed = wanted("ROULETTE_SEED", kSeed);
    experiment::Prng draw(seed);
    std::size_t passed = 0;
    for (const Damaged& damaged : damages_of(whole_, wanted("ROULETTE_DAMAGES", kDamages), draw)) {
      const std::string what = damaged.file + ": " + damaged.what;
      damage(damaged);
      make_fit(path_, damaged.file, sign);
      if (passes(path_) && excuse(what) == nullptr) {
        ++passed;
        std::cerr << "passed (" << name << ", seed " << seed << "): " << what << std::endl;
      }
      restore(damaged.file);
    }
    return passed;
  }
  [[nodiscard]] const std::map<std::string, std::string>& whole() const { return whole_; }

 private:
  std::string path_;
  std::map<std::string, std::string> whole_;
};

Run scenario(const std::string& name) {
  if (name == "a token that refuses") {
    Run run({false, "hsm"});
    return run;
  }
  Run run;
  if (name == "a journal that was rolled back") run.take_journal(1, 18'000);
  if (name == "one rule required") run.experiment.require = {"no-duplicate-payment"};
  return run;
}

}  // namespace

TEST_CASE("a record that was damaged anywhere is never judged as a pass") {
  const std::string name = GENERATE("a quorum that was lost", "a token that refuses",
                                    "a journal that was rolled back", "one rule required");
  const Finished run{scenario(name)};
  REQUIRE(passes(run.folder));
  CHECK(Folder(run.folder).passed(name, [&] { run.sign_as_cluster(); }) == 0);
  CHECK(passes(run.folder));
}

TEST_CASE("a damaged record of somebody's own system is never judged as a pass") {
  const test::SystemRun run;
  REQUIRE(passes(run.path()));
  CHECK(Folder(run.path()).passed("a system", [] {}) == 0);
  CHECK(passes(run.path()));
}

TEST_CASE("a damaged record whose digest was not made to fit is noticed, whatever it holds") {
  const Finished run;
  const Folder folder(run.folder);
  experiment::Prng draw(kSeed);
  for (const auto& [file, text] : folder.whole()) {
    // `judge` makes the one anew, and believes of the other that it is of this journal.
    if (file == "verdict.json" || file == kIdentityFile) continue;
    std::string flipped = text;
    flipped[draw.below(text.size())] ^= 1;
    put(run.folder, file, flipped);
    INFO(file);
    CHECK_FALSE(passes(run.folder));
    folder.restore(file);
  }
}

}  // namespace roulette::chaos
