// Moved to chaos/target/cluster/session.h.
#pragma once

#include "chaos/target/cluster/session.h"
