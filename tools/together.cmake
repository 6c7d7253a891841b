# Compiles the sources of a target several at a time: most of a compiler's work here is reading
# headers, and a group reads them once. Included last, when all targets exist.
#
# tools/source_groups.py chooses the groups. A group of the daemons' sources is only a list of
# #include lines, without renaming macros. common/crypto is never grouped, nor is a source with
# ROULETTE_ALONE: the compiler must not optimise code that handles a secret into its callers.
define_property(SOURCE PROPERTY ROULETTE_ALONE BRIEF_DOCS "Compiled by itself")

function(roulette_compile_together folder list)
  get_property(below DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  foreach(inner ${below})
    roulette_compile_together(${inner} ${list})
  endforeach()
  get_property(targets DIRECTORY ${folder} PROPERTY BUILDSYSTEM_TARGETS)
  foreach(target ${targets})
    get_target_property(type ${target} TYPE)
    if(NOT type MATCHES "^(EXECUTABLE|STATIC_LIBRARY|MODULE_LIBRARY|OBJECT_LIBRARY)$")
      continue()
    endif()
    # tests/sim compiles these once more, with the bugs. The linker leaves a library's own out when
    # their group has nothing else to give.
    get_property(with_planted_bugs GLOBAL PROPERTY ROULETTE_WITH_PLANTED_BUGS)
    set(line "${folder}\t${target}")
    set(planted "${line}")
    get_target_property(sources ${target} SOURCES)
    list(FILTER sources EXCLUDE REGEX "^[$]<")
    foreach(source ${sources})
      cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} OUTPUT_VARIABLE place)
      set(own)
      foreach(property COMPILE_DEFINITIONS COMPILE_OPTIONS ROULETTE_ALONE)
        get_source_file_property(value ${place} DIRECTORY ${folder} ${property})
        if(value)
          set(own TRUE)
        endif()
      endforeach()
      if(own)
        continue()
      endif()
      if(type MATCHES "^(STATIC|OBJECT)_LIBRARY$" AND place IN_LIST with_planted_bugs)
        string(APPEND planted "\t${source}")
      else()
        string(APPEND line "\t${source}")
      endif()
    endforeach()
    file(APPEND ${list} "${line}\n${planted}\n")
    # A class of one source may hold what only this source knows, which is not seen here.
    target_compile_options(${target} PRIVATE
      $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>)  # others do not know it
  endforeach()
endfunction()

find_program(ROULETTE_PYTHON_COMMAND python3 REQUIRED)
set(together ${CMAKE_BINARY_DIR}/generated/together)
file(MAKE_DIRECTORY ${together})
file(WRITE ${together}/sources.txt "")
foreach(folder common/bitcoin common/etcd common/runtime common/wire signer coordinator ledger chaos
    tests)
  roulette_compile_together(${CMAKE_SOURCE_DIR}/${folder} ${together}/sources.txt)
endforeach()
execute_process(COMMAND ${ROULETTE_PYTHON_COMMAND} -B ${CMAKE_CURRENT_LIST_DIR}/source_groups.py
  ${together}/sources.txt ${together}/members.cmake COMMAND_ERROR_IS_FATAL ANY)
include(${together}/members.cmake)
