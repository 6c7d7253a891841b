// Which versions of etcd can answer a linearizable read with stale data.
//
// Source: etcd's change logs of 3.4.42, 3.5.28 and 3.6.9, "Stale reads caused by process pausing"
// and "Race between read index and leader change". Sends nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace roulette::etcd_api {

inline constexpr char kVersionsWithoutStaleReads[] =
    "3.4.42, 3.5.28, 3.6.9 or a later release of these series, or 3.7 or later";

// `version` as etcd reports it: "3.5.30", "3.6.0-rc.1". Nothing if it has both fixes. A version
// that cannot be read gets a warning, too, which does not repeat the text.
[[nodiscard]] std::optional<std::string> version_warning(std::string_view version);

}  // namespace roulette::etcd_api
