// roulette-signer: one key share behind its checks and its journal (docs/cluster/configuration.md,
// "signer").
//
// Invariant: the process is hardened before any secret is read; nothing listens before journal,
// group and share were found to belong together. Exit codes: 0 stopped in order, 2 something it
// needs is missing or does not fit, 64 usage or configuration, 70 an error of its own or of the
// control channel, 75 trouble that may pass (disk, port, token), 143 a stop that was forced.
#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <initializer_list>
#include <optional>

#include "common/base/mutants.h"
#include "common/base/version.h"
#include "common/base/whole_number.h"
#include "common/runtime/daemon_process.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/folder_lock.h"
#include "signer/app/ceremony.h"
#include "signer/app/journal_records.h"
#include "signer/app/key_material.h"
#include "signer/app/live_signer.h"
#include "signer/app/members.h"
#include "signer/app/own_secrets.h"
#include "signer/app/provision.h"
#include "signer/app/reseal.h"
#include "signer/app/restore.h"
#include "signer/app/vouch.h"
#include "signer/token/bounded_calls.h"

namespace roulette::signer {
namespace {

constexpr runtime::DaemonProgram kProgram{
    .name = "roulette-signer",
    .version = ROULETTE_VERSION,
    .exports = "the journal as NDJSON on stdout",
    .takes_passphrase = true,
    .commands = "make-host-key, members, ceremony, restore, reprovision, make-token-key, "
                "seal-with-passphrase, seal-into-token, seal-with-key-file",
};

// What a PKCS#11 module does at exit may wait for what hangs in it.
int leave(int code) {
  if (any_call_hangs()) ::_exit(code);
  return code;
}

int failed(const Error& error) { return leave(runtime::startup_failure(kProgram, error)); }

int failed(const runtime::DaemonArguments& arguments, const Error& error) {
  return leave(runtime::startup_failure(kProgram, arguments, error));
}

#ifdef ROULETTE_MUTANTS
// As a daemon that goes into the background once all is open. Who was started stays, passes
// SIGTERM on and ends as its child does; a SIGKILL of it is its child's as well.
void go_on_in_a_child() {
  static pid_t child = 0;
  child = ::fork();
  if (child == 0) {
    (void)::prctl(PR_SET_PDEATHSIG, SIGKILL);
    return;
  }
  (void)::signal(SIGTERM, [](int) { (void)::kill(child, SIGTERM); });
  int status = 0;
  while (child > 0 && ::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  ::_exit(child > 0 && WIFEXITED(status) ? WEXITSTATUS(status) : exit_code(ErrorKind::Internal));
}
#endif

int serve(const runtime::DaemonArguments& arguments, const Settings& settings,
          const runtime::Hygiene& hygiene) {
  auto process = runtime::DaemonProcess::begin(kProgram, arguments, settings, hygiene);
  if (!process) return failed(arguments, process.error());
  if (!hygiene.memory_locked) (*process)->say("memory is not locked: the system refused mlockall");
  KeyProbe probe;
  auto config = load_config(settings, arguments, (*process)->entropy, probe);
  if (!config) return failed(arguments, config.error());
#ifdef ROULETTE_MUTANTS
  if (ROULETTE_MUTANT("hsm-session-after-fork")) go_on_in_a_child();
#endif
  LiveSigner signer(**process, settings, std::move(probe));
  if (auto started = signer.start(std::move(config).value()); !started)
    return failed(arguments, started.error());
  return signer.run();
}

int run(const runtime::DaemonArguments& arguments) {
  const auto hygiene = runtime::harden_process({.lock_memory = !arguments.export_records});
  if (!hygiene) return failed(hygiene.error());
  const auto settings = load_settings(arguments.config);
  if (!settings) return failed(settings.error());
  if (!arguments.export_records) return serve(arguments, *settings, *hygiene);
  if (auto exported = export_journal(*settings); !exported) return failed(exported.error());
  return 0;
}

int reprovision(std::span<char* const> words) {
  const auto told = parse_provision(words);
  if (!told) return failed(told.error());
  const auto hygiene = runtime::harden_process({.lock_memory = true});
  if (!hygiene) return failed(hygiene.error());
  const auto settings = load_settings(told->config);
  if (!settings) return failed(settings.error());
  const auto founded = provision_again(*settings, *told);
  return founded ? 0 : failed(founded.error());
}

// The flags of the commands below.
struct Words {
  std::string config, so_pin_file, recovery;
  std::optional<std::string> members_hash;
  std::optional<int> passphrase_fd, new_passphrase_fd, control_fd;
};
// `takes`: the flags besides --config.
std::optional<Words> parse_words(std::span<char* const> words,
                                 std::initializer_list<std::string_view> takes) {
  Words told;
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
    const std::string_view flag = words[i];
    const auto fd = read_whole_number<int>(words[i + 1], 0);
    if (flag == "--config") told.config = words[i + 1];
    else if (std::find(takes.begin(), takes.end(), flag) == takes.end()) return std::nullopt;
    else if (flag == "--so-pin-file") told.so_pin_file = words[i + 1];
    else if (flag == "--recovery") told.recovery = words[i + 1];
    else if (flag == "--members-hash") told.members_hash = words[i + 1];
    else if (flag == "--passphrase-fd" && fd) told.passphrase_fd = *fd;
    else if (flag == "--new-passphrase-fd" && fd) told.new_passphrase_fd = *fd;
    else if (flag == "--control-fd" && fd) told.control_fd = *fd;
    else return std::nullopt;
  }
  if (words.size() % 2 != 0 || told.config.empty()) return std::nullopt;
  return told;
}

int usage_is(const std::string& line) {
  return failed(Error{ErrorKind::Usage, "usage: roulette-signer " + line});
}

// Runs `command(settings, entropy)` as the only process on the signer's folder. `serves`: of one
// that somebody starts again, as a daemon, where its trouble may pass.
template <class Command>
int with_folder(const std::string& config, Command&& command,
                const std::optional<runtime::DaemonArguments>& serves = std::nullopt) {
  const auto end = [&](const Error& error) {
    return serves ? failed(*serves, error) : failed(error);
  };
  const auto hygiene = runtime::harden_process({.lock_memory = true});
  if (!hygiene) return end(hygiene.error());
  const auto settings = load_settings(config);
  if (!settings) return end(settings.error());
  if (auto made = runtime::create_folder_durably(settings->folder); !made) return end(made.error());
  const auto lock = runtime::FolderLock::take(settings->folder);
  // The other one may be on its way out.
  if (!lock) return end(Error{ErrorKind::Io, lock.error().message});
  runtime::KernelEntropy entropy;
  const Status done = command(*settings, entropy);
  return done ? 0 : end(done.error());
}

// Runs `command(passphrase)` with what `fd` holds, or with null.
template <class Command>
Status with_passphrase(const Settings& settings, std::optional<int> fd, Command&& command,
                       runtime::PassphraseUse use = runtime::PassphraseUse::Opens) {
  if (!fd) return command(nullptr);
  const auto passphrase = runtime::read_passphrase(*fd, settings.name.text(), use);
  return passphrase ? command(&*passphrase) : Status(passphrase.error());
}

int seal_as(crypto::ShareProtection kind, const Words& told) {
  return with_folder(told.config, [&](const Settings& settings, EntropySource& entropy) {
    return with_passphrase(settings, told.passphrase_fd, [&](const runtime::Passphrase* current) {
      const auto seal = [&](const runtime::Passphrase* next) {
        return reseal(settings, {{kind, next}, current, told.so_pin_file}, entropy);
      };
      return with_passphrase(settings, told.new_passphrase_fd, seal, runtime::PassphraseUse::Seals);
    });
  });
}

int seal_into_token(std::span<char* const> words) {
  const auto told = parse_words(words, {"--passphrase-fd", "--so-pin-file"});
  if (!told)
    return usage_is("seal-into-token --config FILE [--passphrase-fd N] [--so-pin-file FILE]");
  return seal_as(crypto::ShareProtection::Token, *told);
}

int seal_with_passphrase(std::span<char* const> words) {
  const auto told = parse_words(words, {"--passphrase-fd", "--new-passphrase-fd"});
  if (!told || !told->new_passphrase_fd)
    return usage_is("seal-with-passphrase --config FILE --new-passphrase-fd N [--passphrase-fd N]");
  if (told->passphrase_fd == told->new_passphrase_fd && ::isatty(*told->passphrase_fd) != 1)
    return failed(Error{ErrorKind::Usage,
                        "--passphrase-fd and --new-passphrase-fd must be different file "
                        "descriptors, or a terminal"});
  return seal_as(crypto::ShareProtection::Passphrase, *told);
}

int seal_with_key_file(std::span<char* const> words) {
  const auto told = parse_words(words, {"--passphrase-fd"});
  if (!told) return usage_is("seal-with-key-file --config FILE [--passphrase-fd N]");
  return seal_as(crypto::ShareProtection::KeyFile, *told);
}

int make_key(std::span<char* const> words) {
  const auto told = parse_words(words, {"--so-pin-file"});
  if (!told) return usage_is("make-token-key --config FILE [--so-pin-file FILE]");
  return with_folder(told->config, [&](const Settings& settings, EntropySource& entropy) -> Status {
    const auto key = make_token_key(settings, told->so_pin_file, entropy);
    if (!key) return key.error();
    std::printf("{\"public_key\":\"%s\"}\n", to_hex(*key).c_str());
    if (std::fflush(stdout) == 0) return {};
    return Error{ErrorKind::Io, "the public key cannot be printed"};
  });
}

int print_host_key(std::span<char* const> words) {
  const auto told = parse_words(words, {"--passphrase-fd"});
  if (!told) return usage_is("make-host-key --config FILE [--passphrase-fd N]");
  const auto command = [&](const Settings& settings, EntropySource& entropy) {
    const auto make = [&](const runtime::Passphrase* passphrase) -> Status {
      const auto key = make_host_key(settings, passphrase, entropy);
      if (!key) return key.error();
      std::printf("{\"name\":\"%s\",\"host_key\":\"%s\"}\n", settings.name.text().c_str(),
                  to_hex(*key).c_str());
      if (std::fflush(stdout) == 0) return {};
      return Error{ErrorKind::Io, "the host key cannot be printed"};
    };
    return with_passphrase(settings, told->passphrase_fd, make, runtime::PassphraseUse::Seals);
  };
  return with_folder(told->config, command, runtime::DaemonArguments());
}

int members(std::span<char* const> words) {
  const auto told = parse_words(words, {"--passphrase-fd"});
  if (!told) return usage_is("members --config FILE [--passphrase-fd N]");
  // Without the folder's lock: it writes nothing, and may be asked while the ceremony waits.
  const auto hygiene = runtime::harden_process({.lock_memory = true});
  if (!hygiene) return failed(hygiene.error());
  const auto settings = load_settings(told->config);
  if (!settings) return failed(settings.error());
  const Status printed =
      with_passphrase(*settings, told->passphrase_fd, [&](const runtime::Passphrase* passphrase) {
        return print_members(*settings, passphrase);
      });
  return printed ? 0 : failed(printed.error());
}

int ceremony(std::span<char* const> words) {
  const auto told = parse_words(words, {"--members-hash", "--passphrase-fd", "--control-fd"});
  if (!told) return usage_is("ceremony --config FILE --members-hash HASH [--passphrase-fd N]");
  const auto command = [&](const Settings& settings, EntropySource& entropy) {
    return with_passphrase(settings, told->passphrase_fd, [&](const runtime::Passphrase* given) {
      return take_part(settings, {told->members_hash, given, told->control_fd}, entropy);
    });
  };
  runtime::DaemonArguments serves;
  serves.control_fd = told->control_fd;
  return with_folder(told->config, command, serves);
}

// For the tool that ran this signer: its usage stands in no list.
int sign_records(std::span<char* const> words) {
  const auto told = parse_words(words, {"--control-fd"});
  if (!told || !told->control_fd) return usage_is("vouch --config FILE --control-fd N");
  return with_folder(told->config, [&](const Settings& settings, EntropySource& entropy) {
    return vouch(settings, *told->control_fd, entropy);
  });
}

int restore(std::span<char* const> words) {
  const auto told = parse_words(words, {"--recovery", "--passphrase-fd"});
  if (!told) return usage_is("restore --config FILE [--recovery FILE] [--passphrase-fd N]");
  return with_folder(told->config, [&](const Settings& settings, EntropySource& entropy) {
    return with_passphrase(settings, told->passphrase_fd, [&](const runtime::Passphrase* given) {
      return restore_share(settings, told->recovery, given, entropy);
    });
  });
}

struct NamedCommand {
  std::string_view name;
  int (*run)(std::span<char* const> words);
};
constexpr NamedCommand kCommands[] = {
    {"ceremony", ceremony},
    {"make-host-key", print_host_key},
    {"make-token-key", make_key},
    {"members", members},
    {"reprovision", reprovision},
    {"restore", restore},
    {"seal-into-token", seal_into_token},
    {"seal-with-key-file", seal_with_key_file},
    {"seal-with-passphrase", seal_with_passphrase},
    {"vouch", sign_records},
};

}  // namespace
}  // namespace roulette::signer

int main(int argc, char** argv) {
  const std::span<char* const> words(argv, static_cast<std::size_t>(argc));
  for (const auto& command : roulette::signer::kCommands)
    if (words.size() > 1 && words[1] == command.name) return command.run(words.subspan(2));
  return roulette::runtime::daemon_main(roulette::signer::kProgram, argc, argv,
                                        roulette::signer::run);
}
