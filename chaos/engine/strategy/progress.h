// What a run shows while it works: a rewritten line on a terminal, one plain line every ten seconds
// elsewhere; all on stderr.
//
// Invariant: no program reads these lines. A run ends with the lines of verdict_text.h.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "chaos/base/text/duration_text.h"
#include "chaos/engine/run.h"
#include "chaos/judge/verdict.h"

namespace roulette::chaos::engine {

// The last line of a terminal, written over again and again, never longer than the terminal is
// wide. Without a terminal it is not there.
class StatusLine {
 public:
  StatusLine();
  ~StatusLine();
  StatusLine(const StatusLine&) = delete;
  StatusLine& operator=(const StatusLine&) = delete;
  [[nodiscard]] bool terminal() const { return terminal_; }
  void show(const std::string& text);
  // As show(), but without a terminal it prints the text, at most once in ten seconds.
  void progress(const std::string& text);
  void clear();
  // A line that stays, above it; without a terminal too.
  void say(const std::string& text);

 private:
  void write() const;
  bool terminal_;
  std::string text_;
  double next_line_s_ = 0;
};

using PhaseHook = std::function<void(const std::string& phase, const targets::Victims& processes)>;

class Progress final : public RunWatcher {
 public:
  explicit Progress(PhaseHook on_phase) : on_phase_(std::move(on_phase)) {}
  void began(const experiment::Experiment& experiment, const std::string& run_dir) override;
  void phase(const std::string& name, const targets::Victims& victims) override;
  void say(const std::string& line) override;
  void progress(const LoadProgress& facts) override;
  void alarm(const std::string& line) override;

 private:
  PhaseHook on_phase_;
  std::uint32_t duration_s_ = 0;
  StatusLine line_;
  double last_shown_s_ = -1;
  std::uint64_t last_acknowledged_ = 0;
  bool alarmed_ = false;
};

}  // namespace roulette::chaos::engine
