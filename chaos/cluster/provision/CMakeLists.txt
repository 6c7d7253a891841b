# Operator tooling for a cluster that stays: deploy, renew, reprovision.
chaos_module(UNIT cluster_operation deployed_key.cpp deployment.cpp kubernetes_deployment.cpp
  kubernetes_objects.cpp new_member.cpp process_of_folder.cpp renewal.cpp reprovision.cpp
  share_seal.cpp)
