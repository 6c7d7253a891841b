# What `cmake --install` and the Debian package (`cpack`) hold, and where it lies below the prefix.
#
# Invariant: the tree may be moved as a whole: programs find one another, libsecp256k1 and what is
# shipped from where they lie (chaos/base/process/own_files.h). One program is on PATH; the daemons
# are started by it, or by the units.

set(programs lib/roulette)  # as docs/deploy/*.service have it
set(libraries ${programs}/lib)
set(shipped share/roulette)
set(documents share/doc/quorum-roulette)

# To change a search path when it installs, CMake would pad that of the built program with an empty
# entry. The loader reads that as the working folder, and would run a library that it finds there.
set(installed roulette roulette-signer roulette-coordinator roulette-ledger)
set(search_path "$ORIGIN/lib")
cmake_path(GET SECP256K1_LIBRARY PARENT_PATH secp256k1_folder)
if(NOT secp256k1_folder IN_LIST CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES)
  list(APPEND search_path ${secp256k1_folder})
endif()
set_target_properties(${installed} PROPERTIES
  BUILD_WITH_INSTALL_RPATH ON INSTALL_RPATH "${search_path}" INSTALL_RPATH_USE_LINK_PATH ON)
install(TARGETS ${installed} RUNTIME DESTINATION ${programs})
if(NOT CMAKE_SKIP_RPATH AND NOT CMAKE_SKIP_INSTALL_RPATH)
  foreach(program IN LISTS installed)
    install(CODE "file(RPATH_SET NEW_RPATH [[$ORIGIN/lib]]
      FILE \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${programs}/${program}\")")
  endforeach()
endif()
install(TARGETS faulty_token LIBRARY DESTINATION ${libraries}
  PERMISSIONS OWNER_READ OWNER_WRITE GROUP_READ WORLD_READ)
# The system's own is found by the loader, and a package depends on it.
if(ROULETTE_PRIVATE_SECP256K1)
  file(REAL_PATH ${SECP256K1_LIBRARY} library)
  # Linked as libNAME.so.MAJOR, shipped under that name.
  string(REGEX MATCH "[^/]+\\.so\\.[0-9]+" soname ${library})
  install(FILES ${library} DESTINATION ${libraries} RENAME ${soname})
endif()

install(PROGRAMS tools/fetch-deps tools/deps_manifest.py tools/verify_bundle.py
  DESTINATION ${shipped})
install(FILES tools/debian_suite.sh chaos/evidence/controls.json DESTINATION ${shipped})
install(DIRECTORY chaos/experiments docs/schemas DESTINATION ${shipped}
  PATTERN __pycache__ EXCLUDE PATTERN node_modules EXCLUDE PATTERN runs EXCLUDE)
install(FILES chaos/evidence/web/charts.js chaos/evidence/web/live.js
  chaos/evidence/web/package.json chaos/evidence/web/page.js chaos/evidence/web/render.mjs
  chaos/evidence/web/report.css chaos/evidence/web/terms.js
  DESTINATION ${shipped}/report)
install(DIRECTORY chaos/view/serve/web/ DESTINATION ${shipped}/live-page
  PATTERN package.json EXCLUDE)
# Of ECharts what the page is made with, from where tools/package had npm put it.
set(echarts chaos/evidence/web/node_modules/echarts)
install(FILES ${echarts}/package.json ${echarts}/NOTICE ${echarts}/LICENSE
  DESTINATION ${shipped}/report/node_modules/echarts)
install(FILES ${echarts}/dist/package.json ${echarts}/dist/echarts.min.js
  DESTINATION ${shipped}/report/node_modules/echarts/dist)

install(FILES tools/packaging/copyright README.md DESTINATION ${documents})
# With the schemas, which the manual and the file of `roulette init` name by their path in docs/.
install(DIRECTORY docs/ DESTINATION ${documents}/docs PATTERN "*.service" EXCLUDE)
# docs/cluster/protocol.md links to it for the fields of each message.
install(FILES common/wire/roulette.proto DESTINATION ${documents}/common/wire)
# docs/cluster/threshold-ecdsa.md links to these for the specification.
foreach(step hashes channel seed_setup base_ot ot_extension multiplication signing aggregation)
  install(FILES common/crypto/dkls/${step}.cpp DESTINATION ${documents}/common/crypto/dkls)
endforeach()
install(FILES tools/packaging/roulette.sysusers DESTINATION lib/sysusers.d RENAME roulette.conf)

# What depends on the prefix, or is made by the program itself, is made when it is installed.
install(CODE "set(root [[${CMAKE_SOURCE_DIR}]])\nset(made [[${CMAKE_BINARY_DIR}/packaging]])
set(roulette [[$<TARGET_FILE:roulette>]])\nset(documents [[${documents}]])")
install(CODE [=[
  file(REMOVE_RECURSE ${made})
  file(MAKE_DIRECTORY ${made})
  foreach(role signer coordinator ledger etcd bitcoind)
    file(READ ${root}/docs/deploy/roulette-${role}@.service unit)
    string(REPLACE "ExecStart=/usr/lib" "ExecStart=${CMAKE_INSTALL_PREFIX}/lib" unit "${unit}")
    file(WRITE ${made}/roulette-${role}@.service "${unit}")
    file(INSTALL ${made}/roulette-${role}@.service
      DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/systemd/system)
  endforeach()
  execute_process(COMMAND ${roulette} completion bash OUTPUT_FILE ${made}/roulette
    COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${roulette} man COMMAND gzip -9n OUTPUT_FILE ${made}/roulette.1.gz
    COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND gzip -9nc ${root}/tools/packaging/changelog
    OUTPUT_FILE ${made}/changelog.gz COMMAND_ERROR_IS_FATAL ANY)
  file(INSTALL ${made}/roulette
    DESTINATION ${CMAKE_INSTALL_PREFIX}/share/bash-completion/completions)
  file(INSTALL ${made}/roulette.1.gz DESTINATION ${CMAKE_INSTALL_PREFIX}/share/man/man1)
  file(INSTALL ${made}/changelog.gz DESTINATION ${CMAKE_INSTALL_PREFIX}/${documents})
  file(REMOVE ${made}/roulette)
  file(CREATE_LINK ../lib/roulette/roulette ${made}/roulette SYMBOLIC)
  file(INSTALL ${made}/roulette DESTINATION ${CMAKE_INSTALL_PREFIX}/bin)
]=])

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME quorum-roulette)
set(CPACK_PACKAGE_CONTACT "Quorum Roulette maintainers <maintainers@quorum-roulette.example>")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "threshold-signing Bitcoin wallet, killed on purpose")
set(CPACK_PACKAGE_DESCRIPTION
"Starts a real cluster (signers that hold shares of a key, coordinators, a
replicated ledger, a Bitcoin node on regtest), loads it with withdrawals,
kills its processes inside the signing rounds and judges from everybody's
records whether money moved exactly once. A run becomes a signed bundle that
an auditor checks alone.
.
etcd and bitcoind are taken from PATH, or fetched by `roulette setup`.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_INSTALL_DEFAULT_DIRECTORY_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE
  GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
set(CPACK_STRIP_FILES ON)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION utils)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS_PRIVATE_DIRS ${ROULETTE_DEPS_DIR}/usr/lib/x86_64-linux-gnu)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "python3 (>= 3.9)")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "nodejs (>= 18), softhsm2, debian-archive-keyring")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_SOURCE_DIR}/tools/packaging/postrm)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
