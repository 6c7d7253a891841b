# CMake's unity build: most of a compiler's work here is reading headers and instantiating the same
# templates, and a unit of several sources does that once. Included last, when all targets exist.
#
# A target's sources from one folder form a unit, unless they have a UNITY_GROUP. Their private
# names must differ (tests/lint/unity_test.py). common/crypto is never in a unit: the compiler must
# not optimise code that handles a secret into its callers.

# Sources with a private name, a macro or a heavy header that their neighbours cannot have.
set(compiled_apart
  common/bitcoin/payment_uri.cpp common/bitcoin/sighash.cpp common/runtime/key_proof_file.cpp
  common/runtime/members_file.cpp common/runtime/process.cpp common/wire/commands.cpp
  ledger/core/digest.cpp signer/app/journal_records.cpp signer/app/members.cpp
  signer/app/own_secrets.cpp signer/app/vouch.cpp tests/unit/coordinator_openapi_test.cpp
  tests/unit/json_test.cpp)

function(roulette_unit_of source target result)
  file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${source})
  get_source_file_property(unit ${source} TARGET_DIRECTORY ${target} UNITY_GROUP)
  get_property(with_planted_bugs GLOBAL PROPERTY ROULETTE_WITH_PLANTED_BUGS)
  if(NOT unit)
    cmake_path(GET path PARENT_PATH folder)
    string(MAKE_C_IDENTIFIER ${folder} unit)
  endif()
  if(path MATCHES "^common/crypto/" OR path IN_LIST compiled_apart)
    set(unit "")
  elseif(source IN_LIST with_planted_bugs)
    # tests/sim compiles these again with the bugs, and the linker must be able to leave them out.
    string(REPLACE _planted "" unit ${unit})  # two targets of a folder may share the source
    string(APPEND unit _planted)
  endif()
  set(${result} "${unit}" PARENT_SCOPE)
endfunction()

function(roulette_unity_build folder)
  get_property(below DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  foreach(inner ${below})
    roulette_unity_build(${inner})
  endforeach()
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(sources ${target} SOURCES)
    list(FILTER sources INCLUDE REGEX "[.]cpp$")
    list(LENGTH sources count)
    if(count LESS 2)
      continue()
    endif()
    foreach(source ${sources})
      cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} NORMALIZE)
      roulette_unit_of(${source} ${target} unit)
      if(unit)
        set_property(SOURCE ${source} DIRECTORY ${folder} PROPERTY UNITY_GROUP ${unit})
      else()
        set_property(SOURCE ${source} DIRECTORY ${folder} PROPERTY SKIP_UNITY_BUILD_INCLUSION ON)
      endif()
    endforeach()
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
    # GCC takes an included source for a header, whose classes must not use private types.
    target_compile_options(${target} PRIVATE $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)
  endforeach()
endfunction()

foreach(folder common/bitcoin common/etcd common/runtime common/wire signer coordinator ledger chaos
    tests)
  roulette_unity_build(${CMAKE_SOURCE_DIR}/${folder})
endforeach()
