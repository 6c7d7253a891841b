# Turns other chaos tools' files into experiments.
chaos_module(UNIT target_kinds foreign_cluster.cpp foreign_commands.cpp foreign_network.cpp
  foreign_plan.cpp foreign_pods.cpp foreign_script.cpp foreign_toolkit.cpp imported_draft.cpp)
