// See webhook.h.
#include "chaos/evidence/canary/webhook.h"

#include <algorithm>
#include <cinttypes>
#include <iostream>
#include <sstream>

#include "chaos/base/request/web_address.h"
#include "common/base/saved_text.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/event_log.h"

namespace roulette::chaos::evidence::canary {
namespace {

constexpr int kWebhookAttempts = 3;
constexpr Duration kWebhookTimeout = seconds(10);
constexpr std::size_t kMaxWebhookBytes = 64 << 10;  // of its file, a notification and a response

// Slack and its imitators read <...> in `text` as a link or a mention.
std::string without_markup(std::string text) {
  std::ranges::replace(text, '<', '(');
  std::ranges::replace(text, '>', ')');
  return text;
}

}  // namespace

Result<CurlRequest> read_webhook(const fs::path& file) {
  const auto text = read_text(file, kMaxWebhookBytes);
  // Its name is not quoted, because it may be the URL itself.
  if (!text)
    return Error{ErrorKind::Usage,
                 "--webhook-file: expected a readable file of at most 64 KiB that holds the URL"};
  CurlRequest request{.method = "POST",
                      .timeout = kWebhookTimeout,
                      .max_response_bytes = kMaxWebhookBytes,
                      .own_connection = true,
                      .is_direct = true};
  std::istringstream lines(text_of_file(as_bytes(*text)));
  std::size_t number = 0;
  const auto expected = [&](const char* what) {
    return Error{ErrorKind::Usage, formatted("%s:%zu: expected %s", file.c_str(), number, what)};
  };
  for (std::string raw; ++number, std::getline(lines, raw);) {
    if (raw.ends_with('\r')) raw.pop_back();
    const std::string_view line = runtime::trimmed(raw);
    if (line.empty()) continue;
    if (std::ranges::any_of(line, [](char c) { return c < ' ' || c > '~'; }))
      return expected("printable ASCII characters");
    if (request.url.empty()) {
      if (!parse_web_address(line)) break;
      request.url = line;
      continue;
    }
    const std::size_t colon = line.find(':');
    if (colon == 0 || colon >= line.find_first_of(" /") || line.substr(colon).starts_with("://"))
      return expected("a header, as in `Authorization: Bearer TOKEN`");
    request.headers.emplace_back(line.substr(0, colon), runtime::trimmed(line.substr(colon + 1)));
  }
  if (request.url.empty()) return expected("an http:// or https:// URL without a password");
  return request;
}

Webhook::Webhook(runtime::EventLoop& loop, CurlRequest target, fs::path outbox,
                 std::string experiment)
    : loop_(loop),
      client_(loop),
      target_(std::move(target)),
      outbox_(std::move(outbox)),
      experiment_(std::move(experiment)),
      retry_(loop, [this] { send_next(); }) {}

void Webhook::notify(const SegmentLink& link, const std::string& event, const std::string& text) {
  const std::string name = formatted("%08" PRIu64 "-%s", link.segment, event.c_str());
  runtime::EventFields body;
  body.add("format", "roulette-notification")
      .add("version", 1)
      .add("id", link.chain + "-" + name)
      .add("event", event)
      .add("experiment", experiment_)
      .add("segment", link.segment)
      .add("seed", link.seed)
      .add("previous", link.previous)
      .add("text", without_markup("Quorum Roulette canary of " + experiment_ + ", " + text));
  Status saved = runtime::create_folder_durably(outbox_);
  if (saved)
    saved = runtime::write_file_durably(outbox_ / (name + ".json"), as_bytes(body.object()));
  if (!saved) {
    std::cerr << "warning: a notification was not saved: " << saved.error().message << "\n";
    if (!unsaved_) unsaved_ = body.object();
  }
  deliver();
}

std::set<fs::path> Webhook::waiting() const {
  std::set<fs::path> files;
  std::error_code no_outbox;
  for (const auto& entry : fs::directory_iterator(outbox_, no_outbox))
    if (entry.path().extension() == ".json") files.insert(entry.path());
  return files;
}

void Webhook::deliver() {
  failures_ = 0;
  if (!busy_) send_next();
}

void Webhook::send_next() {
  std::set<fs::path> files = waiting();
  for (const fs::path& file : rejected_) files.erase(file);
  busy_ = unsaved_ || !files.empty();
  if (!busy_) return;
  const fs::path file = unsaved_ ? fs::path() : *files.begin();
  const Result<std::string> body = unsaved_ ? *unsaved_ : read_text(file, kMaxWebhookBytes);
  if (!body) return failed(body.error().message);
  target_.body = *body;
  client_.call(target_, [this, file](const Result<runtime::HttpResponse>& response) {
    if (!response) return failed(response.error().message);
    const int status = response->status;
    if (!file.empty() && (status == 400 || status == 413 || status == 422)) {
      std::cerr << "warning: the webhook rejected " << file.string() << ": HTTP " << status << "\n";
      rejected_.insert(file);
      return send_next();
    }
    if (response->status / 100 != 2) return failed("HTTP " + std::to_string(response->status));
    std::error_code error;
    if (file.empty())
      unsaved_.reset();
    else
      fs::remove(file, error);
    if (error) return failed(file.string() + ": " + error.message());
    send_next();
  });
}

void Webhook::failed(const std::string& why) {
  busy_ = ++failures_ < kWebhookAttempts;
  std::cerr << "warning: the webhook failed: " << why
            << (busy_ ? "" : ". The notification waits in " + outbox_.string()) << "\n";
  if (busy_) retry_.arm(loop_.now() + seconds(failures_));
}

}  // namespace roulette::chaos::evidence::canary
