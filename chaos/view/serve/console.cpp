// Requests, the page's files and who may come in: see console.h. What is done: console_work.cpp.
#include "chaos/view/serve/console.h"

#include "chaos/experiment/desktop_files.h"
#include "chaos/view/serve/answers.h"
#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/terms.js.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;

constexpr const char* kAddress = "127.0.0.1";

const char* type_of(const fs::path& file) {
  const std::string ending = file.extension().string();
  if (ending == ".html") return "text/html; charset=utf-8";
  if (ending == ".css") return "text/css; charset=utf-8";
  if (ending == ".js") return "text/javascript; charset=utf-8";
  if (ending == ".json") return "application/json";
  if (ending == ".svg") return "image/svg+xml";
  return nullptr;
}

// Set by an answer of ours, the cookie comes with the next request of this page only, not yet with
// one that another page began (SameSite=Strict): so no redirect, but a page that goes on by itself.
runtime::HttpResponse come_in(const std::string& cookie) {
  runtime::HttpResponse response;
  response.content_type = "text/html; charset=utf-8";
  response.headers.emplace_back("Set-Cookie", cookie);
  response.body =
      "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>Signed in</title>"
      "<link rel=\"icon\" href=\"/icon.svg\">"
      "<meta http-equiv=\"refresh\" content=\"0;url=/\"><p><a href=\"/\">Continue</a></p></html>\n";
  return guarded(std::move(response));
}

}  // namespace

Console::Console(runtime::EventLoop& loop, ConsoleOptions options)
    : loop_(loop),
      options_(std::move(options)),
      runs_(options_.runs_dir),
      explorations_(options_.runs_dir),
      experiments_(options_.shipped_experiments, options_.own_experiments) {}

Result<std::unique_ptr<Console>> Console::open(runtime::EventLoop& loop, ConsoleOptions options) {
  std::unique_ptr<Console> made(new Console(loop, std::move(options)));
  Console& c = *made;
  if (const Status page = c.read_page(); !page) return page.error();
  if (!c.options_.rules.empty()) {
    c.rules_.emplace(c.options_.rules);
    if (const Status sound = c.rules_->look(); !sound) return sound.error();
  }
  if (const Status listed = c.runs_.refresh(); !listed)
    return Error{ErrorKind::Preflight, listed.error().message + " (--runs)"};
  c.work_ = std::make_unique<Work>(loop, c.options_.tool, c.options_.runs_dir);
  if (const Status opened = c.work_->open(); !opened)
    return Error{ErrorKind::Preflight, opened.error().message};
  c.viewers_ = std::make_unique<Viewers>(loop);
  if (const Status listening = c.listen(); !listening) return listening.error();
  return made;
}

Status Console::read_page() {
  std::error_code failed;
  for (fs::directory_iterator at(options_.web_dir, failed), end; !failed && at != end;
       at.increment(failed)) {
    std::error_code unused;
    if (experiment::is_desktop_file(at->path().filename().string())) continue;
    const char* type = type_of(at->path());
    if (type == nullptr || !at->is_regular_file(unused) || page_.size() >= kMaxPageFiles) continue;
    const auto content = runtime::read_whole_file(at->path(), kMaxPageFileBytes);
    if (!content) return Error{ErrorKind::Preflight, content.error().message};
    const std::string name = at->path().filename().string();
    page_[name == "index.html" ? "/" : "/" + name] = {type, {content->begin(), content->end()}};
  }
  page_["/openapi.json"] = {"application/json", openapi_document()};
  // The page imports it by its relative path in the source tree, which a browser resolves to this.
  page_["/evidence/web/terms.js"] = {type_of("terms.js"), embedded::kTermsScript};
  if (page_.contains("/")) return {};
  return Error{
      ErrorKind::Preflight,
      options_.web_dir.string() + ": index.html of the live page is missing: reinstall the tool"};
}

Status Console::listen() {
  const Result<std::string> token = read_or_make_token(options_.token_file, entropy_);
  if (!token) return token.error();
  runtime::HttpServer::Options options;
  options.body_bytes = kMaxRequestBytes;
  options.handler = [this](const Request& request, const Responder& respond) {
    handle(request, respond);
  };
  server_ = std::make_unique<runtime::HttpServer>(loop_, std::move(options));
  const auto bound = server_->listen(kAddress, options_.port);
  if (!bound)
    return Error{ErrorKind::Preflight, bound.error().message + "; choose another port with --port"};
  port_ = *bound;
  const std::string port = ":" + std::to_string(port_);
  std::vector<std::string> origins = options_.origins;
  origins.push_back("http://" + std::string(kAddress) + port);
  origins.push_back("http://localhost" + port);
  // Cookies know no ports: another server of ours on this machine has another name for its own.
  access_ = std::make_unique<AccessControl>(*token, std::move(origins),
                                            "roulette_" + std::to_string(port_), entropy_);
  return {};
}

std::string Console::one_time_link() {
  return "http://" + std::string(kAddress) + ":" + std::to_string(port_) +
         "/enter?key=" + access_->make_link(loop_.now());
}

void Console::handle(const Request& request, const Responder& respond) {
  if (!access_->knows_host(request))
    return respond(problem(421, "wrong-host", "Unknown host name",
                           "use the server's own address, or allow a proxy's with --origin"));
  if (request.path == "/enter") return enter(request, respond);
  if (request.method == "GET" && serve_page(request, respond)) return;
  const auto route = find_route(request.method, request.path);
  if (const auto* none = std::get_if<NotFound>(&route)) {
    if (none->allow.empty())
      return respond(
          problem(404, "not-found", "No such resource", "/openapi.json lists all paths"));
    runtime::HttpResponse response = problem(405, "method-not-allowed", "Method not allowed",
                                             "this path accepts " + none->allow);
    response.headers.emplace_back("Allow", none->allow);
    return respond(std::move(response));
  }
  const Found& found = std::get<Found>(route);
  if (found.operation == ApiOperation::AskChallenge || found.operation == ApiOperation::SignIn)
    return sign_in(found, request, respond);
  switch (access_->may_enter(request)) {
    case AccessDecision::Granted:
      return operate(found, request, respond);
    case AccessDecision::WrongOrigin:
      return respond(problem(403, "wrong-origin", "Cross-origin request refused",
                             "only the live page itself may make changes with a session cookie"));
    case AccessDecision::NotSignedIn:
      return respond(problem(401, "not-signed-in", "Sign in first",
                             "open the link that `roulette serve` prints, or send the token in "
                             "serve.token as Authorization: Bearer"));
  }
}

// GET with a link's secret, POST with the token from a form.
void Console::enter(const Request& request, const Responder& respond) {
  std::optional<std::string> cookie;
  constexpr std::string_view kField = "token=";
  if (request.method == "GET" && !request.query_value("key").empty())
    cookie = access_->open_by_link(request, request.query_value("key"), loop_.now());
  else if (request.method == "POST" && request.body.starts_with(kField))
    cookie = access_->open_by_token(request, std::string_view(request.body).substr(kField.size()));
  if (cookie) return respond(come_in(*cookie));
  const auto page = page_.find("/enter.html");
  if (page == page_.end())
    return respond(
        problem(401, "not-signed-in", "Sign in first", "the link was used or has expired"));
  respond(guarded({.status = request.query.empty() && request.method == "GET" ? 200 : 401,
                   .content_type = page->second.type,
                   .body = page->second.content}));
}

bool Console::serve_page(const Request& request, const Responder& respond) const {
  const auto file = page_.find(request.path);
  if (file == page_.end()) return false;
  respond(guarded({.content_type = file->second.type, .body = file->second.content}));
  return true;
}

}  // namespace roulette::chaos::view::serve
