# The commands of `roulette`.
chaos_module(COMMANDS agent.cpp bundle.cpp canary.cpp clean.cpp command.cpp compare.cpp
  completion.cpp compress.cpp discover.cpp doctor.cpp escalate.cpp explain.cpp explore.cpp
  demo.cpp examples.cpp kernel_features.cpp
  govern.cpp help.cpp import.cpp init.cpp judge.cpp key.cpp lever.cpp main.cpp man.cpp node.cpp
  postmortem.cpp programme.cpp report.cpp run.cpp serve.cpp setup.cpp tap.cpp verify.cpp
  version.cpp)
set_source_files_properties(doctor.cpp TARGET_DIRECTORY chaos_commands PROPERTIES
  COMPILE_DEFINITIONS ROULETTE_SECP256K1_VERSION="${SECP256K1_VERSION}")
set_source_files_properties(main.cpp TARGET_DIRECTORY chaos_commands
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # CLI11 is slow to compile
