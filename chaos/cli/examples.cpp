// `roulette examples`: a copy of the shipped experiments and example services, to run and to edit.
//
// Invariant: it writes only into a folder that it has created.
#include <filesystem>
#include <iostream>

#include "chaos/base/process/own_files.h"
#include "chaos/cli/command.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct ExamplesOptions {
  std::string folder = "examples";
};

// What using the examples leaves in a checkout; the package does not have these either.
bool is_left_by_use(const fs::path& path) {
  const std::string name = path.filename().string();
  return name == "__pycache__" || name == "node_modules" || name == "runs";
}

// The copies are writable even if the installation is not.
std::error_code copy_examples(const fs::path& from, const fs::path& to) {
  std::error_code error;
  for (fs::recursive_directory_iterator at(from, error), end; !error && at != end;) {
    const fs::path copy = to / at->path().lexically_relative(from);
    if (is_left_by_use(at->path()) || fs::equivalent(at->path(), to, error))
      at.disable_recursion_pending();
    else if (at->is_directory(error))
      fs::create_directory(copy, error);
    else if (fs::copy_file(at->path(), copy, error))
      fs::permissions(copy, fs::perms::owner_write, fs::perm_options::add, error);
    if (!error) at.increment(error);
  }
  return error;
}

Result<int> examples_command(const ExamplesOptions& options) {
  const auto source = shipped(Shipped::Experiments);
  if (!source)
    return Error{ErrorKind::Preflight,
                 "cannot find the examples, because this program was copied out of its "
                 "installation or checkout: run the original"};
  std::error_code error;
  const std::string cannot = "cannot create " + options.folder + ": ";
  if (!fs::create_directory(options.folder, error)) {
    if (error && error != std::errc::file_exists)
      return Error{ErrorKind::Preflight, cannot + error.message()};
    return usage_error(cannot + "it already exists; choose another name");
  }
  if (const std::error_code failed = copy_examples(*source, options.folder)) {
    fs::remove_all(options.folder, error);
    return Error{ErrorKind::Io, cannot + failed.message()};
  }
  std::cout << options.folder << ": a copy of " << source->string() << "\n";
  return kExitPass;
}

const Registration kExamplesCommand(Task::Write, "examples", [](Command& c) {
  c.summary = "Copy the shipped experiments and example services into a new folder";
  c.example = "roulette examples";
  auto& o = c.runs(examples_command);
  c.text("FOLDER", o.folder, "Folder to create; it must not exist");
});

}  // namespace
}  // namespace roulette::chaos::cli
