# The commands that serve only the built-in cluster.
chaos_module(COMMANDS bench.cpp client_signature.cpp conform.cpp deploy.cpp killpoints.cpp
  matrix.cpp mutants.cpp pay.cpp renew.cpp replay.cpp reprovision.cpp shape_flags.cpp sim.cpp
  trace.cpp up.cpp)
