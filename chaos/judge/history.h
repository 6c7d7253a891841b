// Moved.
#pragma once

#include "chaos/judge/cluster/history.h"
