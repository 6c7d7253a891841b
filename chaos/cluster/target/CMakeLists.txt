# The built-in cluster as the system under test.
chaos_module(api_payer.cpp binaries.cpp binary_flags.cpp ceremony.cpp cluster.cpp cluster_files.cpp
  cluster_folder.cpp cluster_health.cpp cluster_payments.cpp cluster_subject.cpp cluster_victims.cpp
  cluster_watch.cpp connection_source.cpp environment.cpp event_merge.cpp export.cpp funding.cpp
  guest_signer.cpp health_watch.cpp key_backup.cpp own_command.cpp reconciliation.cpp relay.cpp
  relay_link.cpp remote_etcd.cpp restoration.cpp run_identity.cpp session.cpp session_watch.cpp
  soft_token.cpp supervisor.cpp supervisor_metrics.cpp token_command.cpp vouching.cpp)
