# Drafts an experiment from what runs on this machine, or in a Kubernetes namespace.
chaos_module(bitcoind_settings.cpp cluster_draft.cpp discovered_draft.cpp running_here.cpp
  safe_command.cpp system_draft.cpp)
