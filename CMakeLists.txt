# Quorum Roulette: see README.md for the two commands and docs/internals/architecture.md for the
# map.
cmake_minimum_required(VERSION 3.25)
project(quorum-roulette VERSION 0.4.0 LANGUAGES C CXX)

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
set(CMAKE_BUILD_RPATH_USE_ORIGIN OFF)

# The sources are kept free of the warnings of GCC 12. Those of another compiler stop no build.
set(reference_compiler OFF)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION MATCHES "^12[.]")
  set(reference_compiler ON)
endif()
option(ROULETTE_WERROR "Warnings are errors" ${reference_compiler})
option(ROULETTE_MUTANTS "Planted bugs, one chosen at run time (tools/mutants): never a release" OFF)
option(ROULETTE_FUZZ "Links the fuzz targets with libFuzzer; needs clang and a sanitizer" OFF)
option(ROULETTE_GROUPS "Compiles several sources at a time (tools/unity.cmake)" ON)
set(ROULETTE_SANITIZE "" CACHE STRING "address, undefined, thread: comma separated, empty for none")
set(ROULETTE_DEPS_DIR ${CMAKE_SOURCE_DIR}/.deps CACHE PATH
  "Where tools/setup unpacks libsecp256k1, etcd and bitcoind")

# The one place for compiler flags. Asserts of ours are always on (common/base/assert.h).
add_library(roulette_flags INTERFACE)
target_include_directories(roulette_flags INTERFACE ${CMAKE_SOURCE_DIR})
target_compile_options(roulette_flags INTERFACE -Wall -Wextra -Wpedantic -Wconversion -Wshadow
  -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough
  $<$<BOOL:${ROULETTE_WERROR}>:-Werror>)
if(ROULETTE_MUTANTS)
  target_compile_definitions(roulette_flags INTERFACE ROULETTE_MUTANTS)
endif()
if(ROULETTE_SANITIZE)  # its flags are in tests/sanitizers
  # Under a sanitizer GCC doubts <regex> and <variant>; the release build keeps the warning.
  target_compile_options(roulette_flags INTERFACE
    $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
endif()

find_package(PkgConfig REQUIRED)
find_package(Threads REQUIRED)
find_package(OpenSSL 3 REQUIRED)
find_package(SQLite3 REQUIRED)
find_package(Protobuf REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(Catch2 2.13 REQUIRED HINTS ${CMAKE_SOURCE_DIR}/build/catch2/usr)  # see tools/setup

# libsecp256k1 >= 0.6 (MuSig2 module): unpacked by tools/setup, or the system's.
find_path(SECP256K1_INCLUDE_DIR secp256k1_musig.h
  HINTS ${ROULETTE_DEPS_DIR}/usr/include REQUIRED)
find_library(SODIUM_LIBRARY sodium REQUIRED)
# Who allocates small pieces in one thread all day spends up to a fifth of the time in the C
# library's allocator. Not for signers, whose memory is all locked. A sanitizer brings its own.
if(NOT ROULETTE_SANITIZE)
  find_library(ROULETTE_ALLOCATOR libtcmalloc_minimal.a REQUIRED)
endif()
find_library(SECP256K1_LIBRARY secp256k1
  HINTS ${ROULETTE_DEPS_DIR}/usr/lib/x86_64-linux-gnu ${ROULETTE_DEPS_DIR}/usr/lib
        ${ROULETTE_DEPS_DIR}/usr/lib/${CMAKE_LIBRARY_ARCHITECTURE} REQUIRED)
add_library(secp256k1 SHARED IMPORTED)
set_target_properties(secp256k1 PROPERTIES IMPORTED_LOCATION ${SECP256K1_LIBRARY}
  INTERFACE_INCLUDE_DIRECTORIES ${SECP256K1_INCLUDE_DIR})
# It does not tell its version itself.
cmake_path(IS_PREFIX ROULETTE_DEPS_DIR ${SECP256K1_LIBRARY} ROULETTE_PRIVATE_SECP256K1)
if(ROULETTE_PRIVATE_SECP256K1 AND EXISTS ${ROULETTE_DEPS_DIR}/manifest.json)
  file(READ ${ROULETTE_DEPS_DIR}/manifest.json manifest)
  string(JSON SECP256K1_VERSION GET ${manifest} libraries libsecp256k1 version)
else()
  pkg_check_modules(SECP256K1_PC QUIET libsecp256k1)
  set(SECP256K1_VERSION "${SECP256K1_PC_VERSION}")
endif()

# `name` from .proto files of the folder that calls. Generated code is not ours to lint: no
# roulette_flags, and system headers for who includes them.
function(roulette_proto name)
  set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
  file(MAKE_DIRECTORY ${generated})
  set(sources)
  foreach(proto ${ARGN})
    cmake_path(GET proto STEM stem)
    add_custom_command(
      OUTPUT ${generated}/${stem}.pb.cc ${generated}/${stem}.pb.h
      COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${generated}
              ${CMAKE_CURRENT_SOURCE_DIR}/${proto}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${proto}
      VERBATIM)
    list(APPEND sources ${generated}/${stem}.pb.cc ${generated}/${stem}.pb.h)
  endforeach()
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} SYSTEM PUBLIC ${generated})
  target_link_libraries(${name} PUBLIC protobuf::libprotobuf-lite)
endfunction()

enable_testing()
add_subdirectory(common/base)
add_subdirectory(common/json)
add_subdirectory(common/bitcoin)
add_subdirectory(common/wire)
add_subdirectory(common/runtime)
add_subdirectory(common/etcd)
add_subdirectory(signer)
add_subdirectory(coordinator)
add_subdirectory(ledger)
add_subdirectory(chaos)
# Compiled behind the others: its many small sources fill a core while a large one ends.
add_subdirectory(common/crypto)
add_subdirectory(tests)
include(tools/packaging/install.cmake)
if(ROULETTE_SANITIZE)
  add_subdirectory(tests/sanitizers)
endif()
if(ROULETTE_GROUPS)
  include(tools/unity.cmake)
endif()
