// What a test project may write and connect to, on real folders and with an engine's answers.
#include <filesystem>
#include <fstream>
#include <string>

#include <sys/stat.h>
#include <catch2/catch.hpp>

#include "chaos/targets/compose/compose_model.h"
#include "chaos/targets/compose/private_data.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::targets::compose {
namespace {

// The user's folder has data/keys/share, and `link`, which leads to data.
struct UserStack {
  UserStack() {
    std::filesystem::create_directories(folder / "data/keys");
    std::ofstream(folder / "data/keys/share") << "1";
    std::filesystem::create_symlink("data", folder / "link");
  }

  std::string path(const std::string& name) const { return folder / name; }
  // "SOURCE:TARGET", or with ":ro". A source that begins with a letter is a volume.
  void mount(const std::string& service, const std::string& text) {
    const std::size_t colon = text.find(':'), end = text.find(":ro");
    const bool is_bind = text.starts_with('.') || text.starts_with('/');
    model["services"][service]["volumes"].push_back(
        json{{"type", is_bind ? "bind" : "volume"},
             {"source", text.substr(0, colon)},
             {"target", text.substr(colon + 1, end - colon - 1)},
             {"read_only", end != std::string::npos}});
  }
  void create_volume(const std::string& name, const std::string& where, json options = nullptr) {
    volumes[name] = {
        {"Name", name}, {"Driver", "local"}, {"Mountpoint", where}, {"Options", options}};
  }
  DataSettings settings() const {
    const auto volume = [this](const std::string& name) { return member_or_null(volumes, name); };
    return {"own", folder.path(), "/copies", "/engine/api", shared, volume};
  }
  Result<PrivateData> made() const { return with_private_data(model, settings()); }
  std::string refusal() const { return made() ? "" : made().error().message; }
  std::string mounts_of(const std::string& service) const {
    const json changed = made().value().model;
    std::string out;
    for (const json& one : changed.at("services").at(service).at("volumes"))
      out += one.at("source").text() + ":" + one.at("target").text() +
             (one.at("read_only") == true ? ":ro " : " ");
    return out;
  }
  bool conflicts_with(const json& mount) const {
    const json container{{"Mounts", json::array({mount})}};
    return !place_written_by(container, made().value().copied, settings()).value().empty();
  }

  runtime::test::TemporaryFolder folder;
  json model, volumes;
  std::vector<std::string> shared;
};

TEST_CASE("all mounts that show a written path show the one copy of it") {
  UserStack stack;
  stack.mount("a", "./data:/data");
  stack.mount("b", "./link/keys/share:/share");
  stack.mount("b", "./link/keys:/keys:ro");
  stack.mount("c", ".:/app:ro");
  stack.mount("c", "/usr:/usr:ro");
  stack.mount("d", ".:/app:ro");
  stack.mount("d", "/usr:/app/data:ro");
  stack.model["secrets"]["key"]["file"] = stack.path("data/keys/share");
  CHECK(json(stack.made().value().copies) ==
        json::array({DataCopy{stack.path("data"), "/copies/1"}}));
  CHECK(stack.mounts_of("a") == "/copies/1:/data ");
  CHECK(stack.mounts_of("b") == "/copies/1/keys/share:/share /copies/1/keys:/keys:ro ");
  CHECK(stack.mounts_of("c") == ".:/app:ro /usr:/usr:ro /copies/1:/app/data:ro ");
  CHECK(stack.mounts_of("d") == ".:/app:ro /usr:/app/data:ro ");
  CHECK(stack.made().value().model.at("secrets").at("key").at("file").text() ==
        "/copies/1/keys/share");
}

TEST_CASE("a missing folder is not made among the user's files") {
  UserStack stack;
  stack.mount("a", "./data/new$$:/new");
  CHECK(stack.made().value().copies.at(0).from == stack.path("data/new$"));
  stack.mount("b", "./data:/data:ro");
  CHECK(stack.mounts_of("a") == "/copies/1/new$$:/new ");
  CHECK(stack.mounts_of("b") == "/copies/1:/data:ro ");
}

TEST_CASE("a volume of the user's is copied, whatever makes it the user's") {
  UserStack stack;
  stack.mount("a", "db:/data");
  json& declared = stack.model["volumes"]["db"];
  const std::string kind = GENERATE("external", "named", "with a device");
  CAPTURE(kind);
  if (kind != "with a device") {
    declared = {{"name", "orders"}, {"external", kind == "external"}};
    stack.create_volume("orders", stack.path("data"));
  } else {
    declared = {{"name", "own_db"},
                {"driver_opts", {{"o", "rw,bind"}, {"device", stack.path("link")}}}};
  }
  CHECK(stack.mounts_of("a") == "/copies/1:/data ");
  CHECK(stack.made().value().model.at("volumes").empty());
}

TEST_CASE("a reader of a whole volume sees the copy of the part that is written") {
  UserStack stack;
  stack.mount("a", "db:/keys");
  stack.mount("b", "db:/data:ro");
  stack.model["services"]["a"]["volumes"].front()["volume"]["subpath"] = "keys";
  stack.model["volumes"]["db"] = {{"name", "orders"}};
  stack.create_volume("orders", stack.path("data"));
  CHECK(stack.mounts_of("a") == "/copies/1:/keys ");
  CHECK(stack.mounts_of("b") == "db:/data:ro /copies/1:/data/keys:ro ");
  CHECK(stack.made().value().model.at("volumes").at("db") ==
        json{{"name", "orders"}, {"external", true}});
}

TEST_CASE("a volume without data stays a volume, under a name of the project's") {
  UserStack stack;
  stack.mount("a", "db:/data");
  stack.model["volumes"]["db"] = {{"name", "orders"}};
  CHECK(stack.made().value().model.at("volumes").at("db") == json{{"name", "own_db"}});
  std::filesystem::create_directory(stack.path("empty"));
  stack.create_volume("orders", stack.path("empty"));
  CHECK(stack.mounts_of("a") == "db:/data ");
  CHECK(stack.made().value().model.at("volumes").at("db").at("driver_opts").at("device").text() ==
        "/copies/1");
}

TEST_CASE("only a mount that `share` names is shared, also inside a copy") {
  UserStack stack;
  stack.mount("a", "./data:/data");
  stack.mount("b", "./data/keys:/keys");
  stack.shared = {"./link/keys/"};
  CHECK(stack.mounts_of("a") == "/copies/1:/data " + stack.path("data/keys") + ":/data/keys ");
  CHECK(stack.mounts_of("b") == "./data/keys:/keys ");
  const PrivateData data = stack.made().value();
  CHECK_THAT(why_not_copied(data.model, data.shared), Catch::Contains("data/keys"));
  stack.shared = {"."};
  CHECK_THAT(stack.refusal(), Catch::Contains("the stack has no mount"));
}

TEST_CASE("what cannot be copied is refused until `share` names it") {
  UserStack stack;
  std::string name;
  const auto check_share = [&] {
    CHECK_THAT(stack.refusal(), Catch::Contains("\"" + name + "\" under `compose.share`"));
    stack.shared = {name};
    CHECK(stack.refusal().empty());
  };
  SECTION("a path") {
    REQUIRE(::mknod(stack.path("data/hsm").c_str(), S_IFSOCK | S_IRUSR, 0) == 0);
    name = GENERATE(as<std::string>(), "./data/hsm", "./data", "/engine", "/var/run/docker.sock",
                    "/dev/bus/usb");
    stack.mount("a", name + ":/there:ro");
    check_share();
  }
  SECTION("a volume on a server") {
    stack.mount("a", (name = "db") + ":/data");
    stack.model["volumes"]["db"] = {{"name", "own_db"},
                                    {"driver_opts", {{"type", "nfs"}, {"device", ":/db"}}}};
    check_share();
  }
  SECTION("a device") {
    stack.model["services"]["a"]["devices"].push_back(json{{"source", name = "/dev/ttyUSB0"}});
    check_share();
  }
  SECTION("the volumes of another container") {
    stack.model["services"]["a"]["volumes_from"].push_back((name = "container:db") + ":ro");
    check_share();
  }
  SECTION("the network of another container") {
    stack.model["services"]["a"]["network_mode"] = name = "container:vpn";
    check_share();
  }
}

TEST_CASE("a container that writes the same data is found by whatever path") {
  UserStack stack;
  stack.mount("a", "./data/keys:/keys");
  for (const char* source : {"data/keys", "data", "", "data/keys/share", "link/keys"}) {
    CAPTURE(source);
    CHECK(stack.conflicts_with({{"Source", stack.path(source)}, {"RW", true}}));
    CHECK_FALSE(stack.conflicts_with({{"Source", stack.path(source)}, {"RW", false}}));
  }
  CHECK_FALSE(stack.conflicts_with({{"Source", stack.path("data/keys2")}, {"RW", true}}));
  stack.create_volume("plain", "/var/volumes/plain");
  stack.create_volume("bound", "/var/volumes/bound",
                      {{"o", "bind"}, {"device", stack.path("link")}});
  CHECK(stack.conflicts_with({{"Name", "bound"}, {"Source", "/var/volumes/bound"}}));
  CHECK_FALSE(stack.conflicts_with({{"Name", "plain"}, {"Source", "/var/volumes/plain"}}));
}

TEST_CASE("an allowed name means what the containers take it for") {
  const json model = json::parse(
      R"({"services": {"a": {"extra_hosts": ["here=host-gateway", "db:10.0.0.5", "six=::2"]}}})");
  CHECK(allowed_destinations(
            model, {"here:1", "db:2", "six:3", "host.containers.internal:4", "10.0.0.0/8:5"}) ==
        std::set<std::string>{"host.docker.internal:1", "10.0.0.5:2", "::2:3",
                              "host.docker.internal:4", "10.0.0.0/8:5"});
}

}  // namespace
}  // namespace roulette::chaos::targets::compose
