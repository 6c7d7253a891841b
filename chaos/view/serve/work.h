// What the server has programs of ours do: runs one after the other, previews, bundles, reports.
//
// Invariant: one run at a time, in the order they were asked for; a run is ended in order (SIGINT),
// so that its records and its verdict are written. What was not started here is not signalled.
// Arguments are a listed file's path and numbers, never a request's text. The queue lives as long
// as the server.
#pragma once

#include <cstdint>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "chaos/base/process/spawner.h"
#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/program.h"
#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::view::serve {

struct RunOrder {
  std::string title;
  std::filesystem::path file;
  std::optional<std::uint64_t> seed;
  std::optional<std::uint32_t> duration_s;
  std::uint64_t order = 0;  // under rules: its entry, whose key signs what the run does
};

enum class Made : std::uint8_t { Bundle, Report };

class Work {
 public:
  // `tool`: this program's own path. `runs_dir`/serve keeps what programs say, and what they make.
  Work(runtime::EventLoop& loop, std::filesystem::path tool, std::filesystem::path runs_dir);
  [[nodiscard]] Status open();

  // Its number. Refused where kMaxJobsWaiting wait.
  [[nodiscard]] Result<std::uint64_t> queue(RunOrder order);
  // Under rules, with the key of its order: in a file of the server's, for as long as it runs.
  [[nodiscard]] Result<std::uint64_t> queue_ordered(RunOrder order,
                                                    const std::filesystem::path& rules,
                                                    const std::string& pem);
  // The job under way that writes there, and whose entry ordered a job that may still be stopped;
  // 0: none.
  [[nodiscard]] std::uint64_t job_of(const std::string& run_id) const;
  [[nodiscard]] std::uint64_t order_of(std::uint64_t job);
  // A run that waits leaves the queue, one under way ends in order. False: no such one.
  [[nodiscard]] bool stop(std::uint64_t number);
  [[nodiscard]] ordered_json as_json() const;

  // What --dry-run says, and its exit code.
  using Said = std::function<void(int code, std::string words)>;
  [[nodiscard]] Status preview(const RunOrder& order, Said said);
  [[nodiscard]] Status explain(const std::filesystem::path& run_dir, Said said);
  [[nodiscard]] Status make(Made what, const std::filesystem::path& run_dir, Said said);
  [[nodiscard]] std::filesystem::path made_file(Made what, const std::string& run_id) const;

  // Ends the run under way in order, drops the others, and calls back when nothing runs any more.
  void finish(std::function<void()> finished);

 private:
  enum class JobState : std::uint8_t { Waiting, Running, Stopping, Ended, Withdrawn };
  struct Job {
    std::uint64_t number = 0;
    RunOrder order;
    JobState state = JobState::Waiting;
    std::string run_id;  // once its folder is there
    std::optional<int> code;
    std::string said;
  };
  [[nodiscard]] std::vector<std::string> run_arguments(const RunOrder& order) const;
  [[nodiscard]] std::filesystem::path output_of(const Job& job) const;
  [[nodiscard]] std::filesystem::path key_of(const RunOrder& order) const;
  void forget_key(const RunOrder& order) const;
  void begin_next();
  void ended(std::uint64_t number, int code);
  void note_folder();
  Job* job(std::uint64_t number);
  [[nodiscard]] Status start_short(std::vector<std::string> argv, Duration limit, Said said,
                                   std::size_t most_output = kMaxOutputShown);

  runtime::EventLoop& loop_;
  std::filesystem::path tool_, runs_dir_, folder_, rules_;
  Spawner spawner_;
  std::deque<Job> jobs_;
  std::uint64_t next_ = 1, next_short_ = 1;
  std::unique_ptr<Program> run_;
  std::uint64_t running_ = 0;
  runtime::Timer folder_timer_;
  std::map<std::uint64_t, std::unique_ptr<Program>> short_;  // previews and makes
  std::function<void()> finished_;
};

}  // namespace roulette::chaos::view::serve
