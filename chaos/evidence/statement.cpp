// See statement.h.
#include "chaos/evidence/statement.h"

#include <array>

#include "common/base/json_text.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

constexpr std::array kResults{"PASSED", "FAILED", "WARNED"};  // by judge::VerdictKind

}  // namespace

std::string sha256_hex(std::string_view bytes) {
  return to_hex(crypto::sha256(as_bytes(bytes)));
}

ListedFile listed_file(const std::string& name, std::string_view content) {
  return {name, content.size(), sha256_hex(content)};
}

std::string manifest_json(const std::string& run, std::int64_t views,
                          const std::vector<ListedFile>& files) {
  json listed = json::array();
  for (const ListedFile& file : files)
    listed.push_back({{"name", file.name}, {"size", file.size}, {"sha256", file.sha256}});
  return json_document(json{{"format", "roulette-manifest"},
                            {"version", kManifestVersion},
                            {"run", run},
                            {"views", views},
                            {"files", std::move(listed)}});
}

TestResults test_results(const judge::StatedVerdict& verdict) {
  using enum judge::InvariantStatus;
  TestResults out;
  out.verdict = verdict.result;
  for (const auto& [id, status] : verdict.invariants)
    (status == Pass ? out.passed : status == Fail ? out.failed : out.warned).push_back(id);
  return out;
}

std::string statement_json(const std::string& run, const std::string& manifest,
                           std::string_view experiment, const TestResults& results) {
  return json_document(
      json{{"_type", "https://in-toto.io/Statement/v1"},
           {"subject", json::array({{{"name", run + "/manifest.json"},
                                     {"digest", {{"sha256", sha256_hex(manifest)}}}}})},
           {"predicateType", "https://in-toto.io/attestation/test-result/v0.1"},
           {"predicate",
            {{"result", kResults.at(static_cast<std::size_t>(results.verdict))},
             {"configuration", json::array({{{"name", run + "/" + results.configuration},
                                             {"digest", {{"sha256", sha256_hex(experiment)}}}}})},
             {"passedTests", results.passed},
             {"warnedTests", results.warned},
             {"failedTests", results.failed}}}});
}

}  // namespace roulette::chaos::evidence
