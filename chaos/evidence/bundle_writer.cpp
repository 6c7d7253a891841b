// See bundle_writer.h.
#include "chaos/evidence/bundle_writer.h"

#include "chaos/base/files/file_writer.h"
#include "chaos/base/files/limits.h"
#include "chaos/evidence/limits.h"
#include "chaos/evidence/seal.h"
#include "chaos/evidence/unpacked_records.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence {
namespace {

Error too_large(const RunFiles& files, const std::string& why) {
  return Error{ErrorKind::Preflight, files.run() + " cannot be bundled: " + why};
}

Status check_sizes(const RunFiles& files, const std::vector<ListedFile>& listed) {
  std::uint64_t document_bytes = 0;
  for (const ListedFile& file : listed) {
    if (file.size > kMaxMemberBytes)
      return too_large(files, file.name + " exceeds 8 GiB. Divide the test into shorter runs");
    if (!is_archive_name(files.run() + "/" + file.name))
      return too_large(files, "the name " + file.name + " is too long for an archive");
    if (RunFiles::is_document(file.name)) document_bytes += file.size;
  }
  if (listed.size() > kMaxMembers) return too_large(files, kTooManyMembers);
  return document_bytes > kMaxDocumentBytes ? too_large(files, kDocumentsTooLarge) : Status();
}

}  // namespace

Status stream_archive(const RunFiles& files, bool with_links, const files::Sink& out) {
  const std::vector<ListedFile> listed = files.listed();
  if (Status fits = check_sizes(files, listed); !fits) return fits;
  ListedFile last;  // that was written in full
  for (const ListedFile& file : listed) {
    const std::string name = files.run() + "/" + file.name;
    if (with_links && file.sha256 == last.sha256 && may_link(name, last.name)) {
      write_ustar_link(name, last.name, out);
      continue;
    }
    if (Status done = write_ustar_file(name, file.size, files.content(file.name), out); !done)
      return done;
    last = {name, file.size, file.sha256};
  }
  write_ustar_end(out);
  return files.check_unchanged();
}

Status save_archive(const RunFiles& files, const std::filesystem::path& file, bool compress,
                    const std::function<Status(const std::filesystem::path&)>& accept) {
  const auto check_draft = [&](const std::filesystem::path& draft) -> Status {
    std::uint64_t expanded = 2 * kUstarBlock;  // at most
    for (const ListedFile& one : files.listed()) expanded += one.size + 2 * kUstarBlock;
    std::error_code error;
    if (expanded > files::max_expanded_bytes(std::filesystem::file_size(draft, error)))
      return too_large(files, std::string(files::kExpandsTooFar) + ". Leave out --compress");
    return accept ? accept(draft) : Status();
  };
  return files::write_atomically(
      file, [&](const files::Sink& out) { return stream_archive(files, compress, out); },
      {.compress = compress, .accept = check_draft});
}

std::string run_bundle_name(std::size_t index) {
  return kRunBundlesFolder + formatted("%05zu.tar", index + 1);
}

// The bundles of the runs wait in a temporary folder, because the seal needs their hashes.
Status save_with_runs(RunFiles files,
                      const std::map<std::size_t, std::filesystem::path>& run_folders,
                      const TestResults& results, const std::filesystem::path& file,
                      const OperatorKey& key, const Packing& packing,
                      const std::function<Status(const UnpackedRecords&)>& accept) {
  auto scratch = files::make_temporary_folder("roulette-bundle");
  if (!scratch) return scratch.error();
  for (const auto& [index, folder] : run_folders) {
    const Result<SealedRun> run = seal_run(folder.string(), key, {});
    if (!run) return run.error();
    auto stored =
        stored_file((*scratch)->path() / std::to_string(index),
                    [&](const files::Sink& out) { return stream_archive(run->files, false, out); });
    if (!stored) return stored.error();
    files.add_large(run_bundle_name(index), std::move(*stored));
  }
  if (Status sealed = add_seal(files, results, key, packing); !sealed) return sealed;
  return save_archive(files, file, packing.compress, [&](const std::filesystem::path& draft) {
    scratch->reset();
    const Result<UnpackedRecords> unpacked = UnpackedRecords::of_file(draft);
    return unpacked ? accept(*unpacked) : unpacked.error();
  });
}

}  // namespace roulette::chaos::evidence
