// The live page's server: on the records that runs write, with a token of its own.
//
// Invariant: it listens on 127.0.0.1 alone, answers nothing but the page's own files without a
// session or the token, and writes nothing into a run's folder. What a person typed leaves it as
// JSON text, never as HTML.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "chaos/view/serve/access_control.h"
#include "chaos/view/serve/experiment_list.h"
#include "chaos/view/serve/exploration_list.h"
#include "chaos/view/serve/routes.h"
#include "chaos/view/serve/rules.h"
#include "chaos/view/serve/run_list.h"
#include "chaos/view/serve/viewers.h"
#include "chaos/view/serve/work.h"
#include "common/base/bytes.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_server.h"
#include "common/runtime/process.h"

namespace roulette::chaos::view::serve {

// What a run would do, as people approve it. Of an error the message is for people.
struct Deeds {
  // plan_facts(), and the text that they are of is kept for who approves.
  std::function<Result<json>(const RunOrder& order)> of;
  // The faults of such a plan, drawn again from the kept text; an error if they differ from it.
  std::function<Result<std::string>(const json& plan)> check;
};

struct ConsoleOptions {
  std::filesystem::path runs_dir;
  std::filesystem::path web_dir;  // the page's files
  std::filesystem::path tool;     // `roulette` itself, for what is started
  std::optional<std::filesystem::path> shipped_experiments;
  std::filesystem::path own_experiments;
  std::filesystem::path token_file;
  std::uint16_t port = 0;            // any
  std::vector<std::string> origins;  // besides its own: of proxies, "https://console.example.org"
  std::filesystem::path rules;       // a governance folder; empty: whoever comes in does all
  Deeds deeds;                       // with rules
};

class Console {
 public:
  [[nodiscard]] static Result<std::unique_ptr<Console>> open(runtime::EventLoop& loop,
                                                             ConsoleOptions options);
  [[nodiscard]] std::uint16_t port() const { return port_; }
  [[nodiscard]] std::string one_time_link();
  // A run that was started here ends in order first.
  void finish(std::function<void()> finished) { work_->finish(std::move(finished)); }

 private:
  struct PageFile {
    std::string type, content;
  };
  struct KeptScreen {
    Hash32 records{};  // their stamp, from before the check
    ordered_json answer;
  };
  using Request = runtime::HttpRequest;
  using Responder = runtime::HttpResponder;

  Console(runtime::EventLoop& loop, ConsoleOptions options);
  [[nodiscard]] Status read_page();
  [[nodiscard]] Status listen();
  void handle(const Request& request, const Responder& respond);
  void enter(const Request& request, const Responder& respond);
  [[nodiscard]] bool serve_page(const Request& request, const Responder& respond) const;
  void operate(const Found& found, const Request& request, const Responder& respond);
  void operate_on_exploration(const Found& found, const Responder& respond);
  [[nodiscard]] std::optional<std::filesystem::path> find_run(const std::string& id);
  void operate_on_run(const Found& found, const Request& request, const Responder& respond);
  void watch(const std::filesystem::path& run_dir, const Request& request,
             const Responder& respond);
  void verdict(const std::filesystem::path& run_dir, const Responder& respond) const;
  // Calls `explained` with the JSON text, or else responds with the problem.
  void explain(const std::filesystem::path& run_dir, const Responder& respond,
               std::function<void(const std::string&)> explained);
  void first_screen(const std::filesystem::path& run_dir, const Responder& respond);
  void make(Made what, const std::filesystem::path& run_dir, const Responder& respond);
  void download(Made what, const std::string& run_id, const Request& request,
                const Responder& respond);
  void preview(const std::string& id, const Request& request, const Responder& respond);
  void queue(const Request& request, const Responder& respond);
  [[nodiscard]] Result<RunOrder> ordered_run(const ordered_json& wanted);

  // Under rules.
  [[nodiscard]] static std::string refusal(ApiOperation operation,
                                           const evidence::govern::Person* who);
  void sign_in(const Found& found, const Request& request, const Responder& respond);
  void operate_on_rules(const Found& found, const Request& request, const Responder& respond);
  void pull_lever(const ordered_json& given, const Responder& respond);
  [[nodiscard]] Result<Rules::Act> act_of(const ordered_json& given, const std::string& who,
                                          std::string& shown);
  [[nodiscard]] Result<Rules::Act> approval(std::uint64_t which, std::string& shown);
  [[nodiscard]] Result<Rules::Act> run_act(const ordered_json& given);
  [[nodiscard]] Result<Rules::Act> stop_act(const ordered_json& given, const std::string& who);

  runtime::EventLoop& loop_;
  ConsoleOptions options_;
  runtime::KernelEntropy entropy_;
  std::uint16_t port_ = 0;
  std::map<std::string, PageFile> page_;                       // by path
  std::map<std::filesystem::path, KeptScreen> first_screens_;  // of finished runs
  RunList runs_;
  ExplorationList explorations_;
  ExperimentList experiments_;
  std::optional<Rules> rules_;
  std::unique_ptr<Work> work_;
  std::unique_ptr<Viewers> viewers_;
  std::unique_ptr<AccessControl> access_;
  std::unique_ptr<runtime::HttpServer> server_;  // last: it ends first
};

}  // namespace roulette::chaos::view::serve
