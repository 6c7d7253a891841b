# Parts in Kubernetes pods, and the agents on their nodes.
chaos_module(kubernetes_api.cpp node_checks.cpp pod_checks.cpp pod_facts.cpp pod_keeper.cpp
  pod_watch.cpp nodes/agent_job.cpp nodes/agent_manifest.cpp nodes/container_processes.cpp
  nodes/container_service.cpp nodes/node_agents.cpp)
