# The kinds of fault, in the order of docs/FAULTS.md. NAME.cpp defines register_NAME().
set(kinds kill.cpp terminate.cpp pause.cpp power_loss.cpp token_failure.cpp lose_message.cpp
  delay.cpp chain_faults.cpp client_faults.cpp pod_removal.cpp network_faults.cpp)

foreach(source ${kinds})
  cmake_path(GET source STEM kind)
  string(APPEND DECLARATIONS "\nvoid register_${kind}(FaultTable& table);")
  string(APPEND CALLS "\n  register_${kind}(table);")
endforeach()
configure_file(registered_faults.h.in
  ${CMAKE_BINARY_DIR}/generated/chaos/fault/registered_faults.h @ONLY)
chaos_module(fault_kind.cpp injection.cpp ${kinds})
