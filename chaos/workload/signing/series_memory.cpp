// See series_memory.h.
#include "chaos/workload/signing/series_memory.h"

#include <algorithm>
#include <iterator>
#include <unordered_map>
#include <utility>

#include "chaos/base/signature/test_digest.h"
#include "chaos/workload/series_files.h"
#include "chaos/workload/signing/nonces.h"
#include "chaos/workload/signing/series_keys.h"

namespace roulette::chaos::workload::signing {
namespace {

namespace fs = std::filesystem;

constexpr std::uint32_t kLinesAtOnce = 1000, kChecksAtOnce = 100;
constexpr std::int64_t kSlotsAtOnce = 16;

Status read_series_file(const fs::path& file, const std::function<void(SeriesSignature)>& take,
                        const std::function<void(const SeriesTotals&)>& take_totals = {}) {
  const auto take_line = [&](record::FieldReader& line) {
    const std::string_view kind = line.read<record::StateLineHead>().kind;
    if (kind == SeriesTotals::kKind && take_totals) take_totals(line.read<SeriesTotals>());
    if (kind != SeriesSignature::kKind) return;
    auto one = line.read<SeriesSignature>();
    if (line.good()) take(std::move(one));
  };
  return read_series_lines(file, take_line);
}

template <class Value>
void add_once(std::vector<Value>& values, const Value& value) {
  if (std::ranges::count(values, value) == 0) values.push_back(value);
}

}  // namespace

SeriesMemory::SeriesMemory(const SigningPlan& plan, signature::VerifyingKey key,
                           std::string run_dir)
    : plan_(plan),
      check_(std::move(key), plan),
      run_dir_(std::move(run_dir)),
      run_name_(fs::path(run_dir_).filename()) {}

Status SeriesMemory::open(const fs::path& series) {
  series_ = series;
  if (Status same = check_series_keys(series, plan_, check_); !same) return same;
  const fs::path folder = series / ("signatures-" + key_in_file_name(check_.keys().front()));
  auto files = series_files(folder);
  if (!files) return files.error();
  earlier_ = std::move(files).value();
  if (Status found = plan_.uses_slots() ? find_slots() : Status{}; !found) return found;
  const std::string name = run_name_ + ".ndjson";
  own_path_ = folder / name;
  const Status made = own_.create(folder, {name.c_str(), kEarlierSignaturesRecord.format});
  return made ? made : Error{ErrorKind::Preflight, made.error().message};
}

Status SeriesMemory::keep_keys() const {
  return keep_series_keys(series_, plan_, check_);
}

Status SeriesMemory::find_slots() {
  const auto take = [this](const SeriesSignature& one) {
    highest_signed_ = std::max(highest_signed_, one.slot);
    if (one.slot) next_slot_ = std::max(next_slot_, std::optional(*one.slot + 1));
  };
  for (const fs::path& file : earlier_) {
    std::optional<std::int64_t> last;  // a run that ends in order gives back what it has reserved
    const auto take_totals = [&last](const SeriesTotals& totals) { last = totals.next_slot; };
    if (Status read = read_series_file(file, take, take_totals); !read) return read;
    next_slot_ = std::max(next_slot_, last);
  }
  return {};
}

void SeriesMemory::reserve(std::int64_t slot) {
  // Before the load, the signer has not shown the test key, and the next run must not ask higher.
  if (slot < reserved_below_ || stage_ == Stage::BeforeLoad) return;
  reserved_below_ = slot + kSlotsAtOnce;
  own_.write(SeriesTotals::kKind, 0, SeriesTotals{0, reserved_below_});
}

void SeriesMemory::note(const SigningRequest& request, const SigningResult& result) {
  if (result.signature.empty()) return;
  own_.write(SeriesSignature::kKind, 0,
             SeriesSignature{run_name_, request.preimage, result.signature,
                             result.commitments.value_or(""), request.slot, result.message});
}

void SeriesMemory::note_answer(std::size_t endpoint, const Result<Answer>& answer) {
  Endpoint& one = endpoints_[endpoint];
  if (!one.first_signed && answer.ok() && answer->outcome == ReplyOutcome::Accepted)
    one.first_signed = stage_;
  if (stage_ != Stage::Disturbed) one.status = answer.ok() ? answer->status : 0;
}

// A URL that has signed before may be broken by now, so it does not show how a standby answers.
void SeriesMemory::add_own_endpoints(SeriesTotals& totals) const {
  const std::vector<std::string> names = experiment::endpoint_names(plan_.client);
  auto standbys = static_cast<std::int64_t>(names.size());
  for (const auto& [number, one] : endpoints_) {
    if (one.first_signed == Stage::BeforeLoad) --standbys;
    const bool stood_by = !one.first_signed || one.first_signed == Stage::Disturbed;
    if (stood_by && one.status && std::ranges::count(totals.served, names[number]) == 0)
      add_once(totals.standby_statuses, std::int64_t{*one.status});
    if (one.first_signed) add_once(totals.served, names[number]);
  }
  totals.standbys = std::min(standbys, totals.standbys.value_or(standbys));
}

// Hashes of its nonces and its slot. They are the judge's nonces, because a match that the judge
// does not count wastes a place in the record.
std::vector<std::size_t> SeriesMemory::marks_of(const SeriesSignature& one) const {
  const std::hash<std::string> hash;
  std::vector<std::size_t> out;
  for (const std::string& nonce :
       all_nonces(plan_, one.signature, one.message, listed_hex(one.commitments)))
    out.push_back(hash(nonce));
  if (one.slot) out.push_back(hash("slot=" + std::to_string(*one.slot)));
  return out;
}

bool SeriesMemory::is_valid(const SeriesSignature& one) const {
  return check_.defect(signature::test_digest(one.preimage), one.slot, one.signature,
                       one.message) == AnswerDefect::None;
}

Status SeriesMemory::close(std::optional<std::int64_t> next_slot,
                           const std::function<void()>& meanwhile) {
  std::unordered_map<std::size_t, std::uint64_t> own_marks;  // this run's first line with each
  std::multimap<std::uint64_t, SeriesSignature> repeated;    // by the first line that repeats it
  std::uint64_t own_lines = 0, checks = 0;
  const auto take_own = [&](const SeriesSignature& one) {
    for (const std::size_t mark : marks_of(one)) own_marks.emplace(mark, own_lines);
    if (++own_lines % kLinesAtOnce == 0) meanwhile();
  };
  record::RecordWriter matches;
  SeriesTotals totals{0, next_slot};
  const auto take_totals = [&](const SeriesTotals& earlier) {
    if (earlier.standbys && (!totals.standbys || earlier.standbys < totals.standbys))
      totals.standbys = earlier.standbys;
    for (const std::string& name : earlier.served) add_once(totals.served, name);
    for (const std::int64_t status : earlier.standby_statuses)
      add_once(totals.standby_statuses, status);
  };
  const auto take_earlier = [&](SeriesSignature one) {
    if (++totals.compared % kLinesAtOnce == 0) meanwhile();
    const bool is_full = repeated.size() == kMaxEarlierSignatures;
    const std::uint64_t too_late = is_full ? repeated.rbegin()->first : own_lines;
    std::uint64_t first_repeat = too_late;
    for (const std::size_t mark : marks_of(one)) {
      if (const auto own = own_marks.find(mark); own != own_marks.end())
        first_repeat = std::min(first_repeat, own->second);
    }
    // Not repeated, or repeated no earlier than all that are kept.
    if (first_repeat == too_late) return;
    if (++checks % kChecksAtOnce == 0) meanwhile();
    if (!is_valid(one)) return;
    if (is_full) repeated.erase(std::prev(repeated.end()));
    repeated.emplace(first_repeat, std::move(one));
  };
  Status done = matches.create(run_dir_, kEarlierSignaturesRecord);
  if (done) done = read_series_file(own_path_, take_own);
  for (const fs::path& file : earlier_) {
    if (done) done = read_series_file(file, take_earlier, take_totals);
  }
  for (auto& [line, one] : repeated) matches.write(SeriesSignature::kKind, 0, one);
  add_own_endpoints(totals);
  own_.write(SeriesTotals::kKind, 0, totals);
  matches.write(SeriesTotals::kKind, 0, totals);
  if (const Status kept = own_.end(0); done) done = kept;
  return done ? matches.end(0) : done;
}

}  // namespace roulette::chaos::workload::signing
