// CMake precompiles a header only for a target that has a source.
#include "tests/sanitizers/precompiled.h"
