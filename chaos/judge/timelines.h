// Moved.
#pragma once

#include "chaos/judge/cluster/timelines.h"
