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
  c.text("--wallet NAME", o.wallet, "Give the wallet of a new folder this name");
  c.text("--cookie FILE", o.cookie, "Write the RPC cookie to this file")
      .by_default("FOLDER/regtest/.cookie");
  c.text("--user NAME", o.user, "Accept this RPC user too");
  c.text("--password-env NAME", o.password_env, "Read that user's password from this variable");
  c.text("--password-file FILE", o.password_file, "Read that user's password from this file");
  c.text("--bitcoind PATH", o.bitcoind, "Use this bitcoind").by_default("found automatically");
});

}  // namespace
}  // namespace roulette::chaos::cli
