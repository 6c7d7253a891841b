# Parts in Kubernetes pods, and the agents on their nodes.
chaos_embed(kKubernetesSchema kubernetes.schema.json)
chaos_embed(kPodsSchema pods.schema.json)
chaos_module(UNIT target_kinds back_off.cpp cluster_connection.cpp cluster_draft.cpp
  kubernetes_api.cpp namespace_parts.cpp namespace_stack.cpp node_checks.cpp node_credentials.cpp
  node_loss.cpp plug_in.cpp pod_checks.cpp pod_control.cpp pod_facts.cpp pod_images.cpp
  pod_plan.cpp pod_watch.cpp workloads.cpp nodes/agent_job.cpp nodes/agent_manifest.cpp
  nodes/container_processes.cpp nodes/container_service.cpp nodes/node_agents.cpp
  nodes/stop_signal.cpp)
