// A driver as a child process: lines to its standard input, and lines from its standard output.
//
// Invariants: only the destructor blocks, for at most kDriverGrace. What the driver writes takes
// bounded memory and a bounded share of each turn of the loop. Its process group is killed when it
// ends, when this object is destroyed, and when the tool is killed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/process/spawner.h"
#include "common/base/result.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload {

class DriverProcess {
 public:
  // Called from the loop, and never after stop(). Neither may destroy this object.
  struct Events {
    std::function<void(std::string_view line)> line;
    std::function<void(const std::string& what)> ended;  // "exited with status 1"; it is stopped
  };
  DriverProcess(runtime::EventLoop& loop, Events events);
  ~DriverProcess();
  DriverProcess(const DriverProcess&) = delete;
  DriverProcess& operator=(const DriverProcess&) = delete;

  // `log`: a file for its standard error; empty: none.
  [[nodiscard]] Status start(const std::vector<std::string>& command, const std::string& log);
  // Queues the line. Returns its end in the stream, for is_written().
  std::uint64_t send(const std::string& line);
  [[nodiscard]] bool is_written(std::uint64_t position) const { return position <= written_; }
  [[nodiscard]] pid_t pid() const { return pid_; }
  // Kills its process group.
  void stop();
  // The last complete lines of its standard error, secrets included.
  [[nodiscard]] std::string last_errors() const;

 private:
  struct Pipe {
    runtime::Descriptor read, write;
  };
  [[nodiscard]] static bool open_pipe(Pipe& pipe);
  void flush();
  bool read_output();
  bool read_errors();
  void on_exit();
  void end(const std::string& what);
  [[nodiscard]] bool exits_within(Duration limit) const;

  runtime::EventLoop& loop_;
  Events events_;
  Spawner spawner_;
  Pipe input_, output_, errors_, lifeline_;
  runtime::Descriptor pidfd_, log_;
  pid_t pid_ = -1;  // not reaped before the destructor, so its group's number stays ours
  bool stopped_ = false;
  std::string unwritten_, partial_line_, error_tail_;
  std::uint64_t written_ = 0, error_bytes_ = 0, lines_sent_ = 0;
  runtime::Timer flush_{loop_, [this] { flush(); }};
  runtime::Timer closed_{loop_, [this] { end("closed its standard output"); }};
  std::optional<runtime::ReadWatch> output_watch_, errors_watch_, exit_watch_;
};

}  // namespace roulette::chaos::workload
