// See private_data.h, and "volumes" in the Compose Specification.
#include "chaos/targets/compose/private_data.h"

#include <algorithm>
#include <utility>

#include "chaos/base/text/words.h"
#include "chaos/targets/compose/compose_model.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets::compose {
namespace {

namespace fs = std::filesystem;

bool is_path_place(const std::string& place) {
  return place.starts_with('/');
}

// The links in a folder that this user cannot enter stay as they are.
std::string without_links(const fs::path& path) {
  std::error_code error;
  fs::path out = fs::weakly_canonical(path, error);
  if (error) out = fs::path(without_links(path.parent_path())) / path.filename();
  return out.has_filename() ? out : out.parent_path();
}

// Also if they are equal.
bool is_inside(const std::string& inner, const std::string& outer) {
  return inner == outer ||
         (is_path_place(outer) && inner.starts_with(outer == "/" ? outer : outer + "/"));
}

// `inner`, as it appears where `outer` is at `other`.
std::string moved_path(const std::string& inner, const std::string& outer, const fs::path& other) {
  return inner == outer ? other : other / fs::path(inner).lexically_relative(outer);
}

// A hard link or a mount gives a file a second path.
bool is_reached_through(const std::string& inner, const std::string& outer) {
  if (!is_path_place(inner) || !is_path_place(outer)) return inner == outer;
  std::error_code unreadable;
  for (fs::path one = inner; one.has_filename(); one = one.parent_path()) {
    if (fs::equivalent(one, outer, unreadable)) return true;
  }
  return is_inside(inner, outer);
}

fs::file_type type_at(const fs::path& path) {
  std::error_code unreadable;
  return fs::status(path, unreadable).type();
}

// Empty for a volume that has no data before it is mounted.
std::string place_of_volume(const std::string& name, const std::string& driver, const json& options,
                            const std::string& mount_point) {
  if (!driver.empty() && driver != "local")
    return options.empty() && mount_point.empty() ? "" : "volume " + name;
  if (string_member(options, "type") == "tmpfs") return "";
  const std::string device = string_member(options, "device");
  if (device.empty()) return mount_point.empty() ? "" : without_links(mount_point);
  const std::vector<std::string> flags = split_at(string_member(options, "o"), ',');
  const bool binds = std::ranges::count(flags, "bind") + std::ranges::count(flags, "rbind") > 0;
  return binds ? without_links(device) : "device " + device;
}

std::string place_of_existing(const json& volume) {
  const std::string name = string_member(volume, "Name");
  const json& options = member_or_null(volume, "Options");
  const std::string place = place_of_volume(name, string_member(volume, "Driver"), options,
                                            string_member(volume, "Mountpoint"));
  return place.empty() && string_member(options, "type") != "tmpfs" ? "volume " + name : place;
}

struct OuterMount {
  std::string service;
  std::size_t index = 0;  // among its volumes
  std::string place;
  std::string name;  // for `compose.share`
  bool is_written = false;
};

class MountRewriter {
 public:
  MountRewriter(json model, const DataSettings& settings)
      : settings_(settings), out_{std::move(model)} {}

  Result<PrivateData> rewrite() && {
    if (const Status found = find_mounts(); !found) return found.error();
    if (const Status chosen = choose_copies(); !chosen) return chosen.error();
    for (const OuterMount& one : mounts_) {
      if (const std::string what = way_out(one); !what.empty())
        return unshared(one.service, "mounts " + what, one.name);
    }
    if (const Status checked = check_other_keys(); !checked) return checked.error();
    for (const OuterMount& one : mounts_) {
      redirect(one);
      add_inner_mounts(one);
    }
    redirect_files();
    drop_unused_volumes();
    return std::move(out_);
  }

 private:
  json& mounts_of(const std::string& service) {
    return out_.model.at("services").at(service).at("volumes");
  }

  static Error unshared(const std::string& service, const std::string& what,
                        const std::string& name) {
    return {ErrorKind::Usage, "service " + service + " " + what + ": list \"" + name +
                                  "\" under `compose.share` to let the test use it, or the " +
                                  "service under `compose.without`"};
  }

  // `name` is a path without links, or the name of something else.
  bool is_listed(const std::string& name) {
    bool out = false;
    for (const std::string& entry : settings_.shared) {
      const bool is_path = entry.starts_with('.') || entry.starts_with('/');
      if (name != (is_path ? without_links(settings_.directory / entry) : entry)) continue;
      used_entries_.insert(entry);
      out = true;
    }
    return out;
  }

  bool is_shared(const std::string& place) const {
    return listed_.contains(place) ||
           std::ranges::any_of(out_.shared, [&](const auto& one) { return is_inside(place, one); });
  }

  // Where the project finds it.
  std::string location(const std::string& place) const {
    for (const DataCopy& copy : out_.copies) {
      if (is_inside(place, copy.from) && !is_shared(place))
        return moved_path(place, copy.from, copy.to);
    }
    return place;
  }

  // Empty for one of the project's own, which a volume without data becomes.
  Result<std::string> place_of_declared(const std::string& key, bool is_named) {
    json& declared = out_.model.at("volumes").at(key);
    const std::string name = string_member(declared, "name"), own = settings_.project + "_" + key;
    const Result<json> existing = name == own ? json() : settings_.volume(name);
    if (!existing) return existing.error();
    if (existing->is_null() && is_external(declared))
      return Error{ErrorKind::Preflight,
                   "the external volume " + name + " does not exist: create it"};
    json options = member_or_null(declared, "driver_opts");
    unescape_dollars(options);
    const std::string place =
        existing->is_null() ? place_of_volume(name, string_member(declared, "driver"), options, "")
                            : place_of_existing(*existing);
    if (is_named) return place.empty() && name != own ? "volume " + name : place;
    if (existing->is_null())
      declared["name"] = own;
    else if (place.empty())
      declared = {{"name", own}, {"driver_opts", member_or_null(*existing, "Options")}};
    else
      declared = {{"name", name}, {"external", true}};  // so Compose never makes it anew
    return place;
  }

  Status add_mount(const std::string& service, std::size_t index) {
    json mount = mounts_of(service).at(index);
    unescape_dollars(mount);
    const std::string source = string_member(mount, "source"), type = string_member(mount, "type");
    OuterMount one{service, index, "", source, member_or_null(mount, "read_only") != true};
    bool is_named = false;
    if (type == "bind") {
      one.place = without_links(settings_.directory / source);
      is_named = is_listed(one.place);
    } else if (type == "volume" && !source.empty()) {
      const std::string name = string_member(out_.model.at("volumes").at(source), "name");
      is_named = is_listed(source);
      is_named = is_listed(name) || is_named;  // both entries count as used
      const Result<std::string> place = place_of_declared(source, is_named);
      if (!place) return place.error();
      const std::string inner = string_member(member_or_null(mount, "volume"), "subpath");
      one.place = inner.empty() || !is_path_place(*place) ? *place : *place + "/" + inner;
      if (one.is_written && !name.starts_with(settings_.project + "_"))
        (is_named ? out_.shared : out_.copied).insert("volume " + name);
    }
    if (one.place.empty()) return {};
    if (is_named) (one.is_written ? out_.shared : listed_).insert(one.place);
    mounts_.push_back(std::move(one));
    return {};
  }

  Status find_mounts() {
    for (const auto& [name, service] : out_.model.at("services").items()) {
      for (std::size_t i = 0; i < member_or_null(service, "volumes").size(); ++i) {
        if (Status added = add_mount(name, i); !added) return added;
      }
    }
    for (const OuterMount& one : mounts_) {
      if (one.is_written && is_shared(one.place)) out_.shared.insert(one.place);
    }
    return {};
  }

  static bool is_kernel_path(const std::string& place) {
    return (is_inside(place, "/dev") && !is_inside(place, "/dev/shm")) ||
           is_inside(place, "/proc") || is_inside(place, "/sys");
  }

  // Nothing can be mounted on a path that a read-only mount lacks, so the copy then begins higher.
  std::string top_of_copy(const std::string& place) const {
    fs::path existing = place;
    while (type_at(existing) == fs::file_type::not_found) existing = existing.parent_path();
    const auto shows_it = [&](const OuterMount& one) { return is_inside(existing, one.place); };
    return std::ranges::any_of(mounts_, shows_it) ? existing.string() : place;
  }

  Status choose_copies() {
    std::set<std::string> tops;  // a folder comes before its content
    for (const OuterMount& one : mounts_) {
      if (!one.is_written || is_shared(one.place) || is_kernel_path(one.place)) continue;
      if (!is_path_place(one.place))
        return unshared(one.service, "writes " + one.place + ", which is no folder to copy",
                        one.name);
      tops.insert(top_of_copy(one.place));
      out_.copied.insert(one.place);
    }
    for (const std::string& top : tops) {
      if (location(top) == top)
        out_.copies.push_back({top, settings_.copies / std::to_string(out_.copies.size() + 1)});
    }
    return {};
  }

  // What it is, if it leads to a program or a device of the user's. Read-only does not stop that.
  std::string way_out(const OuterMount& one) const {
    const std::string& place = one.place;
    if (!is_path_place(place) || is_shared(place) || is_harmless_device(place)) return "";
    if (is_inside(without_links(settings_.engine), place) || place.ends_with("/docker.sock"))
      return "the socket of a container engine, in " + place;
    if (is_kernel_path(place))
      return one.is_written || is_inside(place, "/dev") ? place + " of this machine" : "";
    std::error_code unreadable;
    if (fs::is_other(place, unreadable)) return "the socket, pipe or device " + place;
    if (location(place) != place) return "";
    for (fs::directory_iterator i(place, unreadable), end; !unreadable && i != end;
         i.increment(unreadable)) {
      if (std::error_code gone; fs::is_socket(i->symlink_status(gone)))
        return "the socket " + i->path().string();
    }
    return "";
  }

  static bool is_harmless_device(const std::string& path) {
    return path == "/dev/null" || path == "/dev/zero" || path == "/dev/random" ||
           path == "/dev/urandom" || path == "/dev/fuse" || path == "/dev/net/tun";
  }

  // Devices, and containers that are not the project's.
  static std::vector<std::string> used_by_name(const json& service) {
    std::vector<std::string> out;
    for (const json& device : member_or_null(service, "devices")) {
      const std::string path = device.is_string() ? device.text() : string_member(device, "source");
      if (is_path_place(path) && !is_harmless_device(split_at(path, ':').front()))
        out.push_back(without_links(split_at(path, ':').front()));
    }
    json joins = member_or_null(service, "volumes_from");
    for (const char* key : {"network_mode", "pid", "ipc"})
      joins.push_back(string_member(service, key));
    for (const json& one : joins) {
      const std::vector<std::string> fields = split_at(one.text(), ':');
      if (fields.size() > 1 && fields[0] == "container") out.push_back("container:" + fields[1]);
    }
    return out;
  }

  Status check_other_keys() {
    for (const auto& [name, service] : out_.model.at("services").items()) {
      for (const std::string& used : used_by_name(service)) {
        if (!is_listed(used)) return unshared(name, "uses " + used, used);
        out_.shared.insert(is_path_place(used) ? "device " + used : used);
      }
    }
    for (const auto& [key, network] : member_or_null(out_.model, "networks").items()) {
      if (is_external(network)) used_entries_.insert({key, string_member(network, "name")});
    }
    for (const std::string& entry : settings_.shared) {
      if (!used_entries_.contains(entry))
        return Error{ErrorKind::Usage,
                     "`compose.share`: the stack has no mount, volume, device or external " +
                         ("network " + entry) + "; a path begins with ./ or /"};
    }
    return {};
  }

  // An engine fills an empty volume from the image, so that stays a volume. Others do not, because
  // Podman gives the top folder of a new volume the owner and the mode that the image has.
  void redirect(const OuterMount& one) {
    const std::string copy = escaped_dollars(location(one.place));
    if (location(one.place) == one.place) return;
    json& mount = mounts_of(one.service).at(one.index);
    if (string_member(mount, "type") == "volume") {
      const bool is_whole = !member_or_null(mount, "volume").contains("subpath");
      std::error_code unreadable;
      if (is_whole && (!fs::exists(one.place, unreadable) || fs::is_empty(one.place, unreadable))) {
        out_.model.at("volumes").at(one.name) = {
            {"name", settings_.project + "_" + one.name},
            {"driver_opts", {{"type", "none"}, {"o", "bind"}, {"device", copy}}}};
        return;
      }
      mount.erase("volume");
    }
    mount.update({{"type", "bind"}, {"source", copy}});
  }

  // For a copy inside an original, and for a shared path inside a copy.
  void add_inner_mounts(const OuterMount& outer) {
    DataPlaces inner = out_.shared;
    for (const DataCopy& copy : out_.copies) inner.insert(copy.from);
    json& mounts = mounts_of(outer.service);
    const std::string base = string_member(mounts.at(outer.index), "target");
    for (const std::string& place : inner) {
      if (!is_inside(place, outer.place) ||
          location(place) == moved_path(place, outer.place, location(outer.place)))
        continue;
      const std::string target =
          moved_path(escaped_dollars(place), escaped_dollars(outer.place), base);
      const auto covers_it = [&](const json& other) {
        const std::string at = string_member(other, "target");
        return at != base && is_inside(at, base) && is_inside(target, at);
      };
      if (std::any_of(mounts.begin(), mounts.end(), covers_it)) continue;
      mounts.push_back(json{{"type", "bind"},
                            {"source", escaped_dollars(location(place))},
                            {"target", target},
                            {"read_only", !outer.is_written}});
    }
  }

  // Compose mounts each of them read-only.
  void redirect_files() {
    for (const char* kind : {"configs", "secrets"}) {
      if (!out_.model.contains(kind)) continue;
      for (json& one : out_.model.at(kind)) {
        json file = member_or_null(one, "file");
        if (!file.is_string()) continue;
        unescape_dollars(file);
        const std::string place = without_links(settings_.directory / file.text());
        if (location(place) != place) one["file"] = escaped_dollars(location(place));
      }
    }
  }

  void drop_unused_volumes() {
    json used = json::object();
    for (const json& service : out_.model.at("services")) {
      for (const json& mount : member_or_null(service, "volumes")) {
        const std::string key = string_member(mount, "source");
        if (string_member(mount, "type") == "volume" && !key.empty())
          used[key] = out_.model.at("volumes").at(key);
      }
    }
    out_.model["volumes"] = used;
  }

  const DataSettings& settings_;
  PrivateData out_;
  std::vector<OuterMount> mounts_;
  DataPlaces listed_;  // shared, by a mount that is read-only
  std::set<std::string> used_entries_;
};

}  // namespace

Result<PrivateData> with_private_data(json model, const DataSettings& settings) try {
  Result<PrivateData> out = MountRewriter(std::move(model), settings).rewrite();
  if (!out) return out;
  for (const DataCopy& copy : out->copies) {
    if (is_inside(without_links(settings.copies), copy.from))
      return Error{ErrorKind::Preflight,
                   "the stack writes " + copy.from + ", and its copy would be inside of it: " +
                       "set XDG_STATE_HOME to another folder, or mount it read-only"};
  }
  return out;
} catch (const json::exception& error) {
  return unreadable_model(error);
}

Result<std::string> place_written_by(const json& container, const DataPlaces& places,
                                     const DataSettings& settings) {
  for (const json& mount : member_or_null(container, "Mounts")) {
    if (places.empty() || member_or_null(mount, "RW") == false) continue;
    DataPlaces written;
    if (const std::string source = string_member(mount, "Source"); is_path_place(source))
      written.insert(without_links(source));
    if (const std::string name = string_member(mount, "Name"); !name.empty()) {
      const Result<json> volume = settings.volume(name);
      if (!volume) return volume.error();
      written.insert({"volume " + name, place_of_existing(*volume)});
    }
    for (const std::string& place : places) {
      const auto overlaps = [&place](const std::string& other) {
        return is_reached_through(place, other) || is_reached_through(other, place);
      };
      // Many may use one socket or device.
      if (std::error_code unreadable;
          !fs::is_other(place, unreadable) && std::ranges::any_of(written, overlaps))
        return place;
    }
  }
  return std::string();
}

}  // namespace roulette::chaos::targets::compose
