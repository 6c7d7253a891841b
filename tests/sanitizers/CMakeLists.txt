# What ROULETTE_SANITIZE adds to a build. Included last, when all targets exist.
#
# Invariant: every program writes its reports into sanitizer-reports/ of the build folder, whatever
# its environment and whoever reads its output. tools/check fails on any file there.
set(here ${CMAKE_CURRENT_SOURCE_DIR})
set(flags -fsanitize=${ROULETTE_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  list(APPEND flags -fsanitize-ignorelist=${here}/unchecked.txt)
endif()
if(ROULETTE_FUZZ)
  list(APPEND flags -fsanitize-coverage=inline-8bit-counters,pc-table,trace-cmp
    -fsanitize-coverage-ignorelist=${here}/unfuzzed.txt)
endif()
target_compile_options(roulette_flags INTERFACE ${flags})
target_link_options(roulette_flags INTERFACE -fsanitize=${ROULETTE_SANITIZE})
if(ROULETTE_SANITIZE MATCHES address)  # an index beyond size() can be within the allocation
  target_compile_definitions(roulette_flags INTERFACE _GLIBCXX_ASSERTIONS)
endif()

add_library(sanitizer_reports OBJECT reports.cpp)
target_compile_definitions(sanitizer_reports PRIVATE
  ROULETTE_REPORTS="${CMAKE_BINARY_DIR}/sanitizer-reports")
set(in_every_program $<TARGET_OBJECTS:sanitizer_reports>)

# Unoptimised code is mostly templates of the standard library. Clang compiles the common ones once,
# into an object of the precompiled header.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  add_library(precompiled OBJECT precompiled.cpp)
  target_link_libraries(precompiled PRIVATE roulette_flags)
  target_precompile_headers(precompiled PRIVATE precompiled.h)
  target_compile_options(precompiled PRIVATE -fpch-codegen "SHELL:-Xclang -fno-pch-timestamp")
  set(header ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/precompiled.dir/cmake_pch.hxx.pch)
  set(object ${CMAKE_CURRENT_BINARY_DIR}/precompiled.o)
  string(TOUPPER "${CMAKE_BUILD_TYPE}" type)
  separate_arguments(of_build UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}}")
  add_custom_command(OUTPUT ${object} DEPENDS precompiled $<TARGET_OBJECTS:precompiled> VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} ${of_build} ${flags} -ffunction-sections -Qunused-arguments
            -c ${header} -o ${object})
  # The object also has inline functions that nothing can call, and that do not link.
  target_link_options(roulette_flags INTERFACE LINKER:--gc-sections)
  add_custom_target(precompiled_object DEPENDS ${object})
  list(APPEND in_every_program ${object})
endif()

function(sanitize_targets_below folder)
  get_property(below DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  foreach(inner ${below})
    sanitize_targets_below(${inner})
  endforeach()
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(type STREQUAL EXECUTABLE)
      target_link_libraries(${target} PRIVATE roulette_flags ${in_every_program})
      add_dependencies(${target} sanitizer_reports)
    endif()
    if(TARGET precompiled AND type MATCHES "^(EXECUTABLE|STATIC_LIBRARY|OBJECT_LIBRARY)$" AND
       NOT target MATCHES "_proto$|^precompiled$|^sanitizer_reports$")
      target_precompile_headers(${target} REUSE_FROM precompiled)
      add_dependencies(${target} precompiled_object)
    endif()
  endforeach()
endfunction()

set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES
  ${CMAKE_CURRENT_SOURCE_DIR}/left_out.cmake)

add_executable(planted-errors planted_errors.cpp)
target_link_libraries(planted-errors PRIVATE roulette_chaos)
set_target_properties(planted-errors PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

sanitize_targets_below(${CMAKE_SOURCE_DIR})
