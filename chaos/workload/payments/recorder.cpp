// Writing the records of a system under test: see recorder.h.
#include "chaos/workload/payments/recorder.h"

#include <utility>

#include <nlohmann/json.hpp>

#include "chaos/record/record_writer.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {
namespace {

using nlohmann::json;

json point(const ChainPoint& at) {
  return {{"height", at.height}, {"hash", bitcoin::txid_to_hex(at.hash)}};
}

}  // namespace

struct Recorder::State {
  record::RecordWriter blocks, statuses, taps;
};

Recorder::Recorder(std::unique_ptr<State> state) : state_(std::move(state)) {}
Recorder::~Recorder() = default;

Result<std::unique_ptr<Recorder>> Recorder::create(const std::string& run_dir) {
  auto state = std::make_unique<State>();
  const std::pair<record::RecordWriter*, const record::RecordFile*> files[] = {
      {&state->blocks, &record::kBlocksRecord},
      {&state->statuses, &record::kStatusesRecord},
      {&state->taps, &record::kTapsRecord}};
  for (const auto& [file, kind] : files) {
    if (const Status made = file->create(run_dir, *kind); !made) return made.error();
  }
  return std::unique_ptr<Recorder>(new Recorder(std::move(state)));
}

void Recorder::status(const StatusAnswer& answer) {
  state_->statuses.write("status", answer.at_us,
                         {{"key", answer.order}, {"told", told_name(answer.told)}});
}

void Recorder::message(const record::TapMessage& message) {
  record::write_tap_message(state_->taps, message);
}

Status Recorder::close(const Chain& chain, std::int64_t at_us) {
  record::RecordWriter& blocks = state_->blocks;
  blocks.write("start", at_us, point(chain.start));
  for (const Bytes& raw : chain.blocks) blocks.write("block", at_us, {{"hex", to_hex(raw)}});
  for (const std::string& txid : chain.unmined) blocks.write("unmined", at_us, {{"txid", txid}});
  for (const Hold& hold : chain.holds) {
    blocks.write("hold", at_us,
                 {{"from_us", hold.from_us},
                  {"until_us", hold.until_us},
                  {"from_height", hold.from_height},
                  {"until_height", hold.until_height}});
  }
  blocks.write("tip", at_us, point(chain.tip));
  Status first;
  for (record::RecordWriter* file : {&blocks, &state_->statuses, &state_->taps}) {
    const Status ended = file->end(at_us);
    if (first && !ended) first = ended;
  }
  return first;
}

}  // namespace roulette::chaos::workload::payments
