// `roulette node`: a funded Bitcoin node on regtest.
#include "chaos/base/regtest/regtest_node.h"
#include "chaos/cli/command.h"

namespace roulette::chaos::cli {
namespace {

const Registration kNodeCommand(Task::Write, "node", [](Command& c) {
  c.summary = "Run a regtest Bitcoin node with a funded wallet for your own service";
  c.details = "The process becomes bitcoind, and exits with its exit code.";
  c.example = "roulette node regtest-data --port 18443";
  auto& o = c.runs(regtest::node_command);
  c.text("FOLDER", o.folder, "Data folder; created if it is missing").required();
  c.number("--port PORT", o.port, "Serve RPC on this port of 127.0.0.1", 1, 65535);
  c.text("--bitcoind PATH", o.bitcoind, "Use this bitcoind").by_default("found automatically");
});

}  // namespace
}  // namespace roulette::chaos::cli
