// See up_status.h.
#include "chaos/cluster/operate/up_status.h"

#include "chaos/engine/strategy/progress.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::cluster {
namespace {

constexpr Duration kStatusInterval = milliseconds(250);
constexpr Duration kBetweenQuestions = seconds(1);
constexpr Duration kCountExpires = seconds(5);
constexpr char kPayments[] = "\nroulette_ledger_withdrawals ";

std::string seconds_text(Duration span) {
  return formatted("%.1f s", static_cast<double>(span.us) / 1e6);
}

std::optional<std::uint64_t> payments_in(const std::string& metrics) {
  const auto found = metrics.find(kPayments);
  if (found == std::string::npos) return std::nullopt;
  const auto begin = found + sizeof kPayments - 1;
  const auto number =
      read_whole_number<std::uint64_t>(metrics.substr(begin, metrics.find('\n', begin) - begin));
  return number ? std::optional(*number) : std::nullopt;
}

}  // namespace

UpStatus::UpStatus(runtime::EventLoop& loop, const Supervisor& processes, const Cluster& cluster,
                   const HealthWatch& health)
    : loop_(loop), processes_(processes), health_(health), timer_(loop, [this] { tick(); }) {
  if (!line_.terminal()) return;
  for (const auto& [name, at] : cluster.monitored())
    if (name.role == Role::Ledger)
      ledgers_.push_back(std::make_unique<runtime::HttpClient>(
          loop_, runtime::HttpClient::Options{.address = at.host, .port = at.port}));
  timer_.arm(loop_.now());
}

void UpStatus::died(ProcessName name, const ExitFacts& facts) {
  ++deaths_;
  last_ = Death{name,
                facts.signal ? "signal " + std::to_string(*facts.signal)
                             : "exit " + std::to_string(facts.code.value_or(-1)),
                facts.at,
                {}};
}

void UpStatus::tick() {
  if (last_ && !last_->back_after && processes_.serving(last_->name))
    last_->back_after = loop_.now() - last_->at;
  if (loop_.now() - asked_ >= kBetweenQuestions) ask_payments();
  show();
  timer_.arm(loop_.now() + kStatusInterval);
}

// By turns: one of them may be the one that died. The clients end with this object, and their calls
// with them.
void UpStatus::ask_payments() {
  asked_ = loop_.now();
  if (ledgers_.empty()) return;
  runtime::HttpCall call;
  call.target = "/metrics";
  call.deadline = kBetweenQuestions;
  ledgers_[next_ledger_++ % ledgers_.size()]->call(
      std::move(call), [this](const Result<runtime::HttpResponse>& answer) {
        if (!answer || answer->status != 200) return;
        payments_ = payments_in(answer->body);
        answered_ = loop_.now();
      });
}

// The most important part first: a narrow terminal cuts the line's end.
std::string UpStatus::cluster_text() const {
  const ClusterHealth& health = health_.health();
  std::size_t up = 0;
  for (const ProcessName& name : processes_.all())
    up += name.role == Role::Signer && health_.usable(name) ? 1 : 0;
  const auto count = [](std::uint32_t number) {
    return number == 0 ? "?" : std::to_string(number);
  };
  std::string text = "signers up " +
                     (health.state == HealthState::Unknown ? "?" : std::to_string(up)) + "/" +
                     count(health.signers) + " (quorum " + count(health.threshold) + ")";
  if (!health.why.empty()) text += "  " + health.why;
  std::string names;
  for (const auto& [name, why] : health.unusable) names += " " + name;
  return names.empty() ? text : text + "  unusable:" + names;
}

void UpStatus::show() {
  if (loop_.now() - answered_ > kCountExpires) payments_.reset();
  std::string text = "payments " + (payments_ ? std::to_string(*payments_) : "?") + "  " +
                     cluster_text() + "  deaths " + std::to_string(deaths_);
  if (last_) {
    text += ", the last: " + last_->name.text() + " (" + last_->how + ") " +
            // NOLINTNEXTLINE(bugprone-integer-division): whole seconds
            duration_text(static_cast<double>((loop_.now() - last_->at).us / 1'000'000)) + " ago, ";
    text += last_->back_after ? "back after " + seconds_text(*last_->back_after) : "not back yet";
  }
  line_.show(text);
}

}  // namespace roulette::chaos::cluster
