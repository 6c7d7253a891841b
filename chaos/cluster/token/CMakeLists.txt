# A PKCS#11 module that fails as it is told, in front of SoftHSM's. No process of ours links it: a
# signer loads it as its token's module, in experiments with faults of tokens and in tests.
add_library(faulty_token MODULE faulty_token.cpp)
target_include_directories(faulty_token SYSTEM PRIVATE ${P11KIT_INCLUDE_DIR})
target_link_libraries(faulty_token PRIVATE roulette_flags ${CMAKE_DL_LIBS})
set_target_properties(faulty_token PROPERTIES OUTPUT_NAME roulette-faulty-token PREFIX ""
  LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
