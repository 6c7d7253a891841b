# Clusters whose etcd is somebody else's, and clusters on several machines.
tool_test(NAME "an etcd that others use too holds a cluster's log, and their keys are as before"
  TIMEOUT 240 SLOW COMMAND remote_etcd_test.py RemoteEtcd.test_shared)
tool_test(NAME "an experiment passes on an etcd that the user runs" TIMEOUT 200
  SLOW COMMAND remote_etcd_test.py RemoteEtcd.test_run)
tool_test(NAME "an etcd in which nothing can be written is refused with the remedy" TIMEOUT 120
  COMMAND remote_etcd_test.py RemoteEtcd.test_unfit)
tool_test(NAME "an etcd with users works as documented, and a refused compaction is reported"
  TIMEOUT 300 SLOW COMMAND etcd_users_test.py EtcdUsers.test_users)
tool_test(NAME "an etcd with users is refused for an alarm, a missing right or a lost majority"
  TIMEOUT 120 COMMAND etcd_users_test.py EtcdUsers.test_faults)
tool_test(NAME "doctor, deploy and ledgers warn of an etcd that can serve stale reads" TIMEOUT 120
  COMMAND etcd_users_test.py EtcdUsers.test_versions)
tool_test(NAME "a renewal with substituted members gets nothing from a signer" TIMEOUT 90
  COMMAND members_hash_test.py MembersHash.test_renewal)
tool_test(NAME "a first key with substituted members gets nothing from a signer" TIMEOUT 90
  COMMAND members_hash_test.py MembersHash.test_first_key)
tool_test(NAME "shares are dealt under a passphrase, and a renewal by hand keeps it" TIMEOUT 120
  SLOW COMMAND passphrase_test.py Passphrase.test_dealt)
tool_test(NAME "signers make and restore shares under a passphrase" TIMEOUT 120
  SLOW COMMAND passphrase_test.py Passphrase.test_made_by_signers)
tool_test(NAME "share and host key move between passphrase, token and key file" TIMEOUT 120
  SLOW COMMAND passphrase_test.py Passphrase.test_resealed)
tool_test(NAME "renew and reprovision keep each signer's passphrase" TIMEOUT 200
  SLOW COMMAND passphrase_test.py Passphrase.test_whole_group)
tool_test(NAME "deploy gives each machine its own secrets and nobody else's" TIMEOUT 60
  COMMAND deploy_test.py Deploy.test_files)
tool_test(NAME "signers on machines of their own make their key, and the wallet is founded on it"
  TIMEOUT 150 SLOW COMMAND deploy_key_test.py DeployKey.test_key)
tool_test(NAME "deploy refuses what cannot be a cluster on several machines" TIMEOUT 60
  COMMAND deploy_test.py Deploy.test_refusals)
tool_test(NAME "replicas and coordinators join and leave a deployed cluster under load" TIMEOUT 300
  SLOW COMMAND membership_test.py Membership.test_under_load)
tool_test(NAME "a deployed cluster moves to a new protocol under load, and nobody is blamed"
  TIMEOUT 300 SLOW COMMAND upgrade_test.py Upgrade.test_under_load)
tool_test(NAME "a key in the archive is answered as ever after kills and lost folders" TIMEOUT 400
  SLOW COMMAND archive_test.py Archive.test_keys)
tool_test(NAME "a ledger refuses an etcd that it was not told of properly" TIMEOUT 60
  COMMAND deploy_test.py Deploy.test_ledger_settings)
tool_test(NAME "the units' pauses grow, and end with a kill from outside and with time" TIMEOUT 60
  COMMAND units_test.py Units.test_pauses)
tool_test(NAME "what may pass ends a daemon otherwise than what is wrong, as its unit has it"
  TIMEOUT 60 COMMAND units_test.py Units.test_statuses)
tool_test(NAME "a cluster with its key in a token pays from a folder of any name" TIMEOUT 150
  COMMAND folder_names_test.py FolderNames.test_hsm)
tool_test(NAME "a folder's name that is no text is refused before anything is made" TIMEOUT 60
  COMMAND folder_names_test.py FolderNames.test_no_text)

tool_test(NAME "signers make their key themselves, killed all the while, and pay with it"
  TIMEOUT 150 SLOW COMMAND dkg_test.py Dkg.test_key)
tool_test(NAME "signers make new shares while clients pay, whoever is killed or lost its own"
  TIMEOUT 300 SLOW COMMAND renew_test.py Renew.test_renewed)
tool_test(NAME "two signers join and one is replaced while clients pay, killed at each step"
  TIMEOUT 400 SLOW COMMAND members_test.py Members.test_change)
tool_test(NAME "a signer that lost everything signs again in a drill, and its records show it"
  TIMEOUT 200 SLOW COMMAND restore_drill_test.py RestoreDrill.test_drill)
tool_test(NAME "every share is lost at once and comes back from backups, and its records show it"
  TIMEOUT 300 SLOW COMMAND backup_drill_test.py BackupDrill.test_drill)
tool_test(NAME "new shares that do not fit the cluster are refused, and the old ones go on"
  TIMEOUT 120 COMMAND renew_test.py Renew.test_refused)
tool_test(NAME "a renewal that was given up leaves no share, key or epoch to anybody after it"
  TIMEOUT 200 COMMAND renew_test.py Renew.test_given_up)
tool_test(NAME "shares of frost-tr are renewed while clients pay, whoever is killed" TIMEOUT 200
  SLOW COMMAND renew_kinds_test.py RenewKinds.test_frost_tr)
tool_test(NAME "shares in tokens are renewed there while clients pay, whoever is killed" TIMEOUT 200
  SLOW COMMAND renew_kinds_test.py RenewKinds.test_tokens)
tool_test(NAME "killed at each step of its making, a key is one, and everybody has a share"
  TIMEOUT 200 SLOW COMMAND ceremony_points_test.py CeremonyPoints.test_first_key)
tool_test(NAME "killed at each step of its renewal, a key stays, and everybody has a new share"
  TIMEOUT 200 SLOW COMMAND ceremony_points_test.py CeremonyPoints.test_renewal)
tool_test(NAME "our signer keeps every rule that anybody's must" TIMEOUT 120
  SLOW COMMAND conform_test.py Conform.test_ours)
tool_test(NAME "a signer that answers before its record is durable is caught" TIMEOUT 120
  SLOW COMMAND conform_test.py Conform.test_unsynced)
tool_test(NAME "a signer that somebody started is examined as far as it goes" TIMEOUT 120
  COMMAND conform_test.py Conform.test_started_by_hand)
tool_test(NAME "what cannot be examined is refused, and a signer that is not there is no pass"
  TIMEOUT 120 COMMAND conform_test.py Conform.test_refused)
tool_test(NAME "a key made by the signers wants frost and key files" TIMEOUT 30
  COMMAND dkg_test.py Dkg.test_refused)
