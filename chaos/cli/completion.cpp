// `roulette completion bash`: a completion script for every command and flag.
#include <iostream>

#include "chaos/cli/help.h"
#include "common/base/strings.h"

namespace roulette::chaos::cli {
namespace {

int bash_completion_command() {
  const Manual manual = whole_manual();
  std::string commands, cases;
  for (const Command& command : manual) {
    if (!command.name.empty())
      commands += "      '" + command.name + "') command='" + command.name + "' ;;\n";
    cases += "    '" + command.name + "') next='" + joined(subcommand_names(manual, command), " ") +
             "' flags='" + joined(flag_names(command), " ") + "' ;;\n";
  }
  std::cout << "# bash completion of roulette: eval \"$(roulette completion bash)\"\n"
               "_roulette() {\n"
               "  local word=${COMP_WORDS[COMP_CWORD]} command='' i next='' flags=''\n"
               "  for ((i = 1; i < COMP_CWORD; i++)); do\n"
               "    case \"${command:+$command }${COMP_WORDS[i]}\" in\n"
            << commands << "    esac\n  done\n  case \"$command\" in\n"
            << cases << "  esac\n";
  // Where no command can follow, a file may.
  std::cout << "  case \"$word\" in\n"
               "    -*) COMPREPLY=($(compgen -W \"$flags\" -- \"$word\")) ;;\n"
               "    *) COMPREPLY=($(compgen -W \"$next\" -- \"$word\"))\n"
               "       [ -n \"$next\" ] || COMPREPLY=($(compgen -f -- \"$word\")) ;;\n"
               "  esac\n}\n"
               "complete -F _roulette roulette\n";
  return kExitPass;
}

const Registration kCompletionCommand(Task::Install, "completion", [](Command& c) {
  c.summary = "Print a shell completion script";
  c.example = "roulette completion bash";
});

const Registration kCompletionBashCommand(Task::Install, "completion bash", [](Command& c) {
  c.summary = "Print the completion script for bash";
  c.example = "eval \"$(roulette completion bash)\"";
  c.action = bash_completion_command;
});

}  // namespace
}  // namespace roulette::chaos::cli
