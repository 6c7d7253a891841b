// `roulette key`: the operator's key, which signs bundles and audit log entries.
#include <filesystem>
#include <iostream>

#include "chaos/base/attestation/operator_key.h"
#include "chaos/cli/command.h"
#include "common/runtime/process.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

Result<int> key_new_command(const std::string& file) {
  const Result<fs::path> path = file.empty() ? default_key_path() : fs::path(file);
  if (!path) return path.error();
  runtime::KernelEntropy entropy;
  const auto key = make_operator_key(*path, entropy);
  if (!key) return key.error();
  std::cout << path->string() << "\n" << fingerprint(key->public_key()) << "\n";
  return kExitPass;
}

Result<int> key_show_command(const std::string& file) {
  const Result<fs::path> path = file.empty() ? default_key_path() : fs::path(file);
  if (!path) return path.error();
  const auto key = read_operator_key(*path);
  if (!key) return key.error();
  const auto pem = public_key_pem(key->public_key());
  if (!pem) return pem.error();
  std::cout << fingerprint(key->public_key()) << "\n" << *pem;
  return kExitPass;
}

const Registration kKeyCommand(Task::Evidence, "key", [](Command& c) {
  c.summary = "Create or show the operator key that signs bundles";
  c.example = "roulette key new";
});

const Registration kKeyNewCommand(Task::Evidence, "key new", [](Command& c) {
  c.summary = "Create an operator key; an existing one is never overwritten";
  c.example = "roulette key new --key operator.pem";
  add_operator_key(c, c.runs(key_new_command));
});

const Registration kKeyShowCommand(Task::Evidence, "key show", [](Command& c) {
  c.summary = "Print the fingerprint and the public key";
  c.example = "roulette key show";
  add_operator_key(c, c.runs(key_show_command));
});

}  // namespace
}  // namespace roulette::chaos::cli
