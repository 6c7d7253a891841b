// See secret_text.h.
#pragma once

#include "chaos/text/secret_text.h"
