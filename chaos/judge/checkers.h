// Moved.
#pragma once

#include "chaos/judge/cluster/checkers.h"
