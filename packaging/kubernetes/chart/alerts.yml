# By `matriarch generate prometheus-alerts`.
groups:
- name: "matriarch RELEASE"
  rules:
  - alert: PostgresHasNoPrimary
    expr: "(max(patroni_primary{scope=\"RELEASE\"}) or vector(0)) == 0"
    for: 30s
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Nobody takes writes"
      description: "`matriarch why-no-leader` says why, and which command helps"
  - alert: PostgresHasTwoPrimaries
    expr: "sum(patroni_primary{scope=\"RELEASE\"}) > 1"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Two members call themselves primary"
      description: "See `matriarch status`; if it says SPLIT, stop the member without the lease"
  - alert: PostgresFailoverIsOff
    expr: "max(patroni_is_paused{scope=\"RELEASE\"}) == 1"
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Automatic failover is off for more than an hour"
      description: "`matriarch resume` turns it on"
  - alert: PostgresPrimaryChanged
    expr: "max(patroni_postgres_timeline{scope=\"RELEASE\"}) > max(patroni_postgres_timeline{scope=\"RELEASE\"} offset 10m)"
    for: 0s
    labels:
      severity: info
    annotations:
      summary: "RELEASE: Another member became the primary"
      description: "`matriarch events` says why and how long it took"
  - alert: PostgresBackupIsOld
    expr: "min(matriarch_last_backup_age_seconds{scope=\"RELEASE\"}) > 8 * 86400"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The last backup is more than eight days old"
      description: "`matriarch backup now` takes one"
  - alert: PostgresNobodyCanTakeOver
    expr: "(count(patroni_postgres_streaming{scope=\"RELEASE\"} == 1 and patroni_failover_priority{scope=\"RELEASE\"} > 0) or vector(0)) == 0"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: No standby could take over from the primary"
      description: "`matriarch why` says what each of them waits for"
  - alert: PostgresIsDown
    expr: "patroni_postgres_running{scope=\"RELEASE\"} == 0"
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: PostgreSQL does not run"
      description: "`matriarch why` says what the member waits for"
  - alert: PostgresStandbyDoesNotStream
    expr: "patroni_replica{scope=\"RELEASE\"} == 1 and patroni_postgres_streaming{scope=\"RELEASE\"} == 0"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The standby gets nothing from the primary"
      description: "`matriarch why` says what it waits for"
  - alert: PostgresStandbyLags
    expr: "scalar(max(patroni_xlog_location{scope=\"RELEASE\"})) - patroni_xlog_replayed_location{scope=\"RELEASE\"} > 1e8 and patroni_replica{scope=\"RELEASE\"} == 1"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The standby is more than 100 MB behind"
      description: "Look for long queries there, and at its disk and network"
  - alert: PostgresConnectionsRunOut
    expr: "matriarch_connections{scope=\"RELEASE\"} > 0.85 * matriarch_max_connections{scope=\"RELEASE\"}"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: More than 85 % of the connections are taken"
      description: "`matriarch top` shows who has them"
  - alert: PostgresTransactionIsOld
    expr: "matriarch_oldest_transaction_seconds{scope=\"RELEASE\"} > 86400"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: A transaction has been open for more than a day"
      description: "`matriarch top` shows whose it is"
  - alert: PostgresDiskRunsFull
    expr: "matriarch_disk_free_bytes{scope=\"RELEASE\"} < 0.4 * matriarch_disk_size_bytes{scope=\"RELEASE\"} and predict_linear(matriarch_disk_free_bytes{scope=\"RELEASE\"}[1h], 4 * 3600) < 0"
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: At this rate the disk of {{ $labels.path }} is full within four hours"
      description: "`matriarch status` names a slot or an archive that keeps WAL; else make room"
  - alert: PostgresStoreIsUnreachable
    expr: "matriarch_store_reachable{scope=\"RELEASE\"} == 0"
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The member does not reach the store: it cannot take over"
      description: "`matriarch store status`, or the tool of your store"
  - alert: PostgresFailsafeIsActive
    expr: "patroni_failsafe_mode_is_active{scope=\"RELEASE\"} == 1"
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The primary goes on without the store, because all members agree"
      description: "Bring the store back: nobody can take over now"
  - alert: PostgresAgentIsStuck
    expr: "matriarch_decision_age_seconds{scope=\"RELEASE\"} > 60"
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The agent has decided nothing for a minute"
      description: "See the log of the member's service"
  - alert: PostgresStoreDiskIsSlow
    expr: "matriarch_store_fsync_seconds{scope=\"RELEASE\",quantile=\"0.99\"} > 0.1"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The disk below the store needs more than 100 ms for a write: leases may be lost"
      description: "Give the store another disk than the data"
  - alert: PostgresNeedsRestart
    expr: "patroni_pending_restart{scope=\"RELEASE\"} == 1"
    for: 1d
    labels:
      severity: info
    annotations:
      summary: "{{ $labels.name }} of RELEASE: Changed settings wait for a restart"
      description: "`matriarch rolling-restart` does it with one switchover"
  - alert: PostgresCertificateEnds
    expr: "matriarch_api_certificate_seconds_left{scope=\"RELEASE\"} < 259200 or matriarch_store_certificate_seconds_left{scope=\"RELEASE\"} < 259200"
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: A certificate ends in less than three days"
      description: "`matriarch tls status` and `matriarch tls renew` on that node"
  - alert: PostgresMemberIsGone
    expr: "absent(patroni_version{scope=\"RELEASE\",name=\"RELEASE-0\"}) or absent(patroni_version{scope=\"RELEASE\",name=\"RELEASE-1\"})"
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: Prometheus hears nothing of this member"
      description: "See whether the host and its service run"
  - alert: MatriarchTwoPrimaries
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"two_primaries\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Two members run as primaries."
      description: "`matriarch status` has the particulars. Next: keep clients away from all but the one that holds the leader key, then stop the others"
  - alert: MatriarchNoLeaderKey
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_leader_key\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Nobody leads."
      description: "`matriarch status` has the particulars. Next: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderWithoutMember
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_without_member\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The leader is no member."
      description: "`matriarch status` has the particulars. Next: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderUnreachable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_unreachable\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The leader does not answer."
      description: "`matriarch status` has the particulars. Next: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderNotRunning
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_not_running\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The leader's PostgreSQL does not serve."
      description: "`matriarch status` has the particulars. Next: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderInRecovery
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_in_recovery\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The leader is not promoted yet."
      description: "`matriarch status` has the particulars. Next: matriarch why MEMBER"
  - alert: MatriarchPrimaryPortClosed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"primary_port_closed\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: None gets through to the primary's port."
      description: "`matriarch status` has the particulars. Next: on MEMBER: open PostgreSQL's port in the firewall, and look at postgresql.listen and connect_address"
  - alert: MatriarchBothSitesLead
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"both_sites_lead\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Both sites take writes."
      description: "`matriarch status` has the particulars. Next: the site that was promoted earlier stops as soon as one of its members reaches the other: keep clients away from it, and mend the link"
  - alert: MatriarchSiteSuperseded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_superseded\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The other site has been promoted in this one's place."
      description: "`matriarch status` has the particulars. Next: matriarch site follow"
  - alert: MatriarchNoSiteLeads
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_site_leads\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Neither site has a primary."
      description: "`matriarch status` has the particulars. Next: matriarch promote-cluster"
  - alert: MatriarchSiteCannotFollow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_cannot_follow\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: This site cannot follow the other one as it is."
      description: "`matriarch status` has the particulars. Next: matriarch site follow"
  - alert: MatriarchOtherSiteSilent
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"other_site_silent\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The other site does not answer."
      description: "`matriarch status` has the particulars. Next: mend the link, or the other site"
  - alert: MatriarchSiteUnready
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_unready\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The site that follows could not take over, or is 10 s behind."
      description: "`matriarch status` has the particulars. Next: mend that at the site that follows, where `status` and `why` tell more"
  - alert: MatriarchTransactionIdsUsedUp
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"transaction_ids_used_up\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: PostgreSQL refuses every write against wraparound."
      description: "`matriarch status` has the particulars. Next: end what holds vacuum back, and run VACUUM in that database"
  - alert: MatriarchCommitFails
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commit_fails\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The primary cannot commit."
      description: "`matriarch status` has the particulars. Next: mend the reason above"
  - alert: MatriarchLockQueue
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"lock_queue\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Sessions queue for a lock, and one has waited, or their blocker has idled in its transaction, for 10 s (matriarch.health.lock_queue_after)."
      description: "`matriarch status` has the particulars. Next: matriarch top RELEASE"
  - alert: MatriarchOldTransaction
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"old_transaction\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A transaction has held back vacuum for 2 hours (matriarch.health.old_transaction_after)."
      description: "`matriarch status` has the particulars. Next: matriarch top RELEASE"
  - alert: MatriarchTransactionIdsOld
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"transaction_ids_old\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: They are older than 500 million, and twice the age at which autovacuum freezes them; or than 1.6 billion. Or 70 % of the members of multixacts are used."
      description: "`matriarch status` has the particulars. Next: end what holds vacuum back, and run VACUUM in that database"
  - alert: MatriarchRepeatedCrashes
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"repeated_crashes\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A server has crashed three times in ten minutes."
      description: "`matriarch status` has the particulars. Next: on MEMBER: look for \"terminated by signal\" in PostgreSQL's log"
  - alert: MatriarchMemberLost
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_lost\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member has gone, and was not removed."
      description: "`matriarch status` has the particulars. Next: start it again, or: matriarch member remove MEMBER"
  - alert: MatriarchTwoClusters
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"two_clusters\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The cluster has split in two, by a recovery of its store."
      description: "`matriarch status` has the particulars. Next: choose the half whose data count, keep clients away from the other, and stop its services and servers"
  - alert: MatriarchStoreEnded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_ended\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member's store cannot run."
      description: "`matriarch status` has the particulars. Next: on MEMBER: mend the reason above"
  - alert: MatriarchStoreUnreachable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_unreachable\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The store does not answer, so nobody can take over."
      description: "`matriarch status` has the particulars. Next: bring the store back"
  - alert: MatriarchStoreTakesNoWrites
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_takes_no_writes\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The store refuses writes, so nobody can take over."
      description: "`matriarch status` has the particulars. Next: give the store space, or the members their right to write"
  - alert: MatriarchStoreVoterSilent
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_voter_silent\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: One does not answer."
      description: "`matriarch status` has the particulars. Next: matriarch store status"
  - alert: MatriarchMemberWithoutStore
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_without_store\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member does not reach the store."
      description: "`matriarch status` has the particulars. Next: on MEMBER: mend its way to the store"
  - alert: MatriarchFailsafeActive
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"failsafe_active\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The primary goes on without the store."
      description: "`matriarch status` has the particulars. Next: bring the store back"
  - alert: MatriarchStoreFewVoters
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_few_voters\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: There is no third."
      description: "`matriarch status` has the particulars. Next: matriarch invite"
  - alert: MatriarchStoreDiskNearlyFull
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_disk_nearly_full\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The disk of a member's or witness's store is 90 % full."
      description: "`matriarch status` has the particulars. Next: on MEMBER: make room on that disk"
  - alert: MatriarchStoreDiskSlow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_disk_slow\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A write to the store's disk takes half a second or more."
      description: "`matriarch status` has the particulars. Next: put embedded.data_dir on another disk than the data"
  - alert: MatriarchStoreMemberSilent
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_member_silent\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member of the store without a vote does not answer."
      description: "`matriarch status` has the particulars. Next: matriarch store status"
  - alert: MatriarchSystemIdentifiersDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"system_identifiers_differ\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Members have the data of different clusters."
      description: "`matriarch status` has the particulars. Next: stop the member with the wrong data, and mend its scope or data_dir"
  - alert: MatriarchConfigurationRefused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"configuration_refused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: No member accepts it."
      description: "`matriarch status` has the particulars. Next: matriarch edit-config RELEASE"
  - alert: MatriarchConfigurationDoubtful
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"configuration_doubtful\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A value cannot be read, and its default is used."
      description: "`matriarch status` has the particulars. Next: matriarch edit-config RELEASE"
  - alert: MatriarchCommandIgnored
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"command_ignored\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A command is ignored because of matriarch.lock_commands."
      description: "`matriarch status` has the particulars. Next: matriarch edit-config RELEASE"
  - alert: MatriarchMixedVersions
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"mixed_versions\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Members run different versions of PostgreSQL."
      description: "`matriarch status` has the particulars. Next: matriarch upgrade-minor RELEASE --to VERSION"
  - alert: MatriarchSettingRefused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"setting_refused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A server would not start again."
      description: "`matriarch status` has the particulars. Next: matriarch edit-config RELEASE"
  - alert: MatriarchDiskTrouble
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"disk_trouble\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A disk is full or writes nothing, or the server cannot use its files."
      description: "`matriarch status` has the particulars. Next: on MEMBER: make room on that disk, or mend it"
  - alert: MatriarchReplayStands
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replay_stands\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A standby receives WAL, and has replayed none for 10 s."
      description: "`matriarch status` has the particulars. Next: on MEMBER: see what PostgreSQL's startup process waits for"
  - alert: MatriarchDatabaseClosed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"database_closed\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A host lacks the locale of a database."
      description: "`matriarch status` has the particulars. Next: on MEMBER: install that locale"
  - alert: MatriarchCannotFork
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"cannot_fork\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The postmaster can start no process."
      description: "`matriarch status` has the particulars. Next: on MEMBER: free memory, or raise the limit on processes"
  - alert: MatriarchNoConnections
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_connections\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The postmaster hangs."
      description: "`matriarch status` has the particulars. Next: on MEMBER: see why the postmaster hangs"
  - alert: MatriarchConnectionsUsedUp
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"connections_used_up\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: All connections of a server are taken."
      description: "`matriarch status` has the particulars. Next: on MEMBER: end idle sessions, or raise max_connections"
  - alert: MatriarchAgentStuck
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"agent_stuck\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: An agent hangs."
      description: "`matriarch status` has the particulars. Next: on MEMBER: kill the process 'matriarch agent'"
  - alert: MatriarchCertificateEnded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"certificate_ended\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A certificate has ended."
      description: "`matriarch status` has the particulars. Next: on MEMBER: matriarch tls renew"
  - alert: MatriarchStandbyUnfit
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"standby_unfit\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby could not serve as the primary."
      description: "`matriarch status` has the particulars. Next: matriarch why MEMBER"
  - alert: MatriarchMemberUnreachable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_unreachable\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby does not answer."
      description: "`matriarch status` has the particulars. Next: on MEMBER: systemctl status matriarch@RELEASE"
  - alert: MatriarchMemberNotRunning
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_not_running\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby's PostgreSQL does not serve."
      description: "`matriarch status` has the particulars. Next: matriarch why MEMBER"
  - alert: MatriarchWatchdogUnusable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"watchdog_unusable\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member cannot open its watchdog."
      description: "`matriarch status` has the particulars. Next: on MEMBER: give the service its watchdog device"
  - alert: MatriarchDiskNearlyFull
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"disk_nearly_full\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A disk is 90 % full."
      description: "`matriarch status` has the particulars. Next: on MEMBER: make room on that disk, or mend it"
  - alert: MatriarchArchiveTrouble
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"archive_trouble\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The archive lacks WAL, or does not answer."
      description: "`matriarch status` has the particulars. Next: on MEMBER: mend archive_command, or the archive"
  - alert: MatriarchCertificateEnds
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"certificate_ends\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A certificate ends soon."
      description: "`matriarch status` has the particulars. Next: on MEMBER: matriarch tls renew"
  - alert: MatriarchPendingRestart
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"pending_restart\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Changed settings wait for a restart."
      description: "`matriarch status` has the particulars. Next: matriarch rolling-restart RELEASE"
  - alert: MatriarchSiteCutOff
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_cut_off\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: This site does not stream from the first one."
      description: "`matriarch status` has the particulars. Next: mend the reason above at the first site, or standby_cluster with matriarch edit-config RELEASE"
  - alert: MatriarchLargePacketsLost
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"large_packets_lost\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The network drops large packets."
      description: "`matriarch status` has the particulars. Next: give all hosts and switches the same MTU"
  - alert: MatriarchDiverged
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"diverged\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A former primary went another way, and cannot follow."
      description: "`matriarch status` has the particulars. Next: matriarch reinit RELEASE MEMBER"
  - alert: MatriarchNotStreaming
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"not_streaming\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby that ought to stream does not."
      description: "`matriarch status` has the particulars. Next: matriarch why MEMBER"
  - alert: MatriarchNotCompared
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"not_compared\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby cannot tell whether it has diverged."
      description: "`matriarch status` has the particulars. Next: matriarch why MEMBER"
  - alert: MatriarchTimelineDiffers
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"timeline_differs\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby is not on the leader's timeline."
      description: "`matriarch status` has the particulars. Next: matriarch why MEMBER"
  - alert: MatriarchReplayPaused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replay_paused\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Replay is paused."
      description: "`matriarch status` has the particulars. Next: on MEMBER: SELECT pg_wal_replay_resume()"
  - alert: MatriarchStandbyBehind
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"standby_behind\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby is 128 MB behind, and not by its delay."
      description: "`matriarch status` has the particulars. Next: on MEMBER: look for long queries, and at its disk, network and restore_command"
  - alert: MatriarchLacksSlots
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"lacks_slots\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby has no lasting copy of a permanent or failover slot."
      description: "`matriarch status` has the particulars. Next: matriarch events RELEASE"
  - alert: MatriarchSlotNotMade
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_not_made\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The primary lacks a permanent logical slot."
      description: "`matriarch status` has the particulars. Next: on the primary: look for \"Failed to create logical replication slot\" in the log"
  - alert: MatriarchSlotNotKept
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_not_kept\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The next primary would lack a slot that is in use."
      description: "`matriarch status` has the particulars. Next: matriarch edit-config RELEASE"
  - alert: MatriarchCommitsUnprotected
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commits_unprotected\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A server runs without the library of matriarch.protect_commits."
      description: "`matriarch status` has the particulars. Next: mend the reason above, then: matriarch restart RELEASE MEMBER"
  - alert: MatriarchConsumerAhead
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"consumer_ahead\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A consumer came back from a position that the primary never had, or from before its slot."
      description: "`matriarch status` has the particulars. Next: stop that consumer, then synchronise it anew"
  - alert: MatriarchSlotLost
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_lost\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A slot was invalidated, or the new primary had no copy of it."
      description: "`matriarch status` has the particulars. Next: stop its consumer, drop the slot, and synchronise the consumer anew"
  - alert: MatriarchSlotDropped
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_dropped\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A logical slot that was not permanent is gone."
      description: "`matriarch status` has the particulars. Next: matriarch clear slot_dropped:SLOT"
  - alert: MatriarchHbaOverwritten
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"hba_overwritten\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Rules that were added to pg_hba.conf by hand are gone."
      description: "`matriarch status` has the particulars. Next: matriarch clear hba_overwritten:MEMBER"
  - alert: MatriarchPrimaryReadOnly
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"primary_read_only\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The primary refuses the applications' writes."
      description: "`matriarch status` has the particulars. Next: matriarch edit-config RELEASE -p default_transaction_read_only=off"
  - alert: MatriarchAgentLogin
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"agent_login\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: An agent would not get into its own server again."
      description: "`matriarch status` has the particulars. Next: mend that role or pg_hba, or postgresql.authentication.superuser and reload"
  - alert: MatriarchReplicationLogin
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replication_login\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member could not stream from another."
      description: "`matriarch status` has the particulars. Next: mend the reason above"
  - alert: MatriarchLibraryMissing
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"library_missing\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member lacks a library that its server needs."
      description: "`matriarch status` has the particulars. Next: on MEMBER: install the package that has this library"
  - alert: MatriarchRewindLogin
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"rewind_login\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A former primary could not be rewound."
      description: "`matriarch status` has the particulars. Next: mend the reason above"
  - alert: MatriarchScriptMissing
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"script_missing\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A script that a failover or a copy runs could not be started."
      description: "`matriarch status` has the particulars. Next: on MEMBER: install it for PostgreSQL's user, or correct the node's file and reload"
  - alert: MatriarchFileRefused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"file_refused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: An agent runs with its old settings, and would not start again."
      description: "`matriarch status` has the particulars. Next: on MEMBER: correct the node's file, and reload"
  - alert: MatriarchTlsFileUnusable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"tls_file_unusable\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A server would not start again."
      description: "`matriarch status` has the particulars. Next: on MEMBER: mend that file"
  - alert: MatriarchPlaceholderSecret
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"placeholder_secret\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Everybody who has read a sample can log in."
      description: "`matriarch status` has the particulars. Next: matriarch rotate-secrets"
  - alert: MatriarchHbaEdited
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"hba_edited\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member's rules differ from the configured ones."
      description: "`matriarch status` has the particulars. Next: matriarch reload RELEASE MEMBER"
  - alert: MatriarchOldProgram
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"old_program\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A server runs an older program than is installed."
      description: "`matriarch status` has the particulars. Next: matriarch rolling-restart RELEASE"
  - alert: MatriarchHealthCommand
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"health_command\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The site's own check fails on a member."
      description: "`matriarch status` has the particulars. Next: on MEMBER: see what that command looks at"
  - alert: MatriarchLogLinesDropped
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"log_lines_dropped\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Lines of PostgreSQL's log do not reach its files, or did not within the last 15 minutes."
      description: "`matriarch status` has the particulars. Next: on MEMBER: make room on the disk of the log, or mend it"
  - alert: MatriarchArchiveBehind
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"archive_behind\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Nothing was archived for 30 s, or a file has waited for a minute."
      description: "`matriarch status` has the particulars. Next: on MEMBER: mend archive_command, or the archive"
  - alert: MatriarchSlotHoldsWal
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_holds_wal\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A slot holds more WAL than max_wal_size."
      description: "`matriarch status` has the particulars. Next: see why the slot's consumer is behind"
  - alert: MatriarchSlotHoldsVacuum
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_holds_vacuum\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A slot keeps old rows of the catalogs for more transactions than vacuum_freeze_min_age."
      description: "`matriarch status` has the particulars. Next: see why the slot's consumer is behind"
  - alert: MatriarchStrangerConfirms
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"stranger_confirms\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Another server streams under a member's name, and could confirm commits."
      description: "`matriarch status` has the particulars. Next: give that server another application_name"
  - alert: MatriarchSubscriptionUnprotected
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"subscription_unprotected\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A subscription confirms rows to its publisher that no standby has."
      description: "`matriarch status` has the particulars. Next: on MEMBER: ALTER SUBSCRIPTION NAME SET (synchronous_commit = on)"
  - alert: MatriarchSubscriptionStopped
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"subscription_stopped\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A subscription gets nothing from its publisher."
      description: "`matriarch status` has the particulars. Next: on MEMBER: look for \"logical replication\" in PostgreSQL's log"
  - alert: MatriarchSubscriptionIncomplete
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"subscription_incomplete\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The first copy of a table fails, so that table gets no rows."
      description: "`matriarch status` has the particulars. Next: on MEMBER: look for the table's name in PostgreSQL's log"
  - alert: MatriarchVirtualIp
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"virtual_ip\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The virtual IP is not with the leader alone, or would not follow it."
      description: "`matriarch status` has the particulars. Next: on MEMBER: restart the service"
  - alert: MatriarchCollationVersion
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"collation_version\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A host sorts text by another version than the indexes were built with."
      description: "`matriarch status` has the particulars. Next: give all members the same C library and ICU"
  - alert: MatriarchApiLoginsDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"api_logins_differ\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Members refuse each other's requests, and those of commands."
      description: "`matriarch status` has the particulars. Next: give all nodes' files the same restapi.authentication"
  - alert: MatriarchSettingsDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"settings_differ\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A failover would change a setting."
      description: "`matriarch status` has the particulars. Next: matriarch edit-config RELEASE"
  - alert: MatriarchLibrariesDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"libraries_differ\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Members have different versions of one."
      description: "`matriarch status` has the particulars. Next: install the same version of its package on every member"
  - alert: MatriarchRouterAstray
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_astray\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A router does not lead to the primary."
      description: "`matriarch status` has the particulars. Next: on the router's host: systemctl status 'matriarch-*'"
  - alert: MatriarchRouterPaused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_paused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A PgBouncer holds its clients."
      description: "`matriarch status` has the particulars. Next: in its console: RESUME"
  - alert: MatriarchRouterTrusted
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_trusted\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A router's clients get in without a secret."
      description: "`matriarch status` has the particulars. Next: matriarch hba list"
  - alert: MatriarchRouterShutOut
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_shut_out\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A PgBouncer is kept from reading the users, or a router keeps out more clients than pg_hba means."
      description: "`matriarch status` has the particulars. Next: matriarch hba add LINE"
  - alert: MatriarchRouterBypassesHba
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_bypasses_hba\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A router lets in somebody whom pg_hba keeps out."
      description: "`matriarch status` has the particulars. Next: matriarch hba list"
  - alert: MatriarchPoolUnguarded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"pool_unguarded\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: In a transaction pool, a client's session passes to the next client, or is lost without an error."
      description: "`matriarch status` has the particulars. Next: on the router's host: matriarch route pgbouncer --pool session"
  - alert: MatriarchRouterOutdated
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_outdated\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A router was set up by an earlier version."
      description: "`matriarch status` has the particulars. Next: on the router's host: matriarch route PROGRAM"
  - alert: MatriarchRouterNotFollowed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_not_followed\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Nobody would tell a router of a change."
      description: "`matriarch status` has the particulars. Next: on the router's host: systemctl status 'matriarch-*'"
  - alert: MatriarchCommitsBlocked
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commits_blocked\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Commits wait, because no standby streams."
      description: "`matriarch status` has the particulars. Next: bring a standby back"
  - alert: MatriarchCommitsWait
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commits_wait\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Commits have waited for 2 s or more."
      description: "`matriarch status` has the particulars. Next: look at the disk of the synchronous standby, and at its network to the primary"
  - alert: MatriarchSyncOverridden
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"sync_overridden\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: ALTER SYSTEM has switched synchronous replication off."
      description: "`matriarch status` has the particulars. Next: on MEMBER: ALTER SYSTEM RESET synchronous_standby_names; SELECT pg_reload_conf()"
  - alert: MatriarchNoCandidate
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_candidate\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Nobody could take over."
      description: "`matriarch status` has the particulars. Next: mend what blocks the standbys, or add one"
  - alert: MatriarchPaused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"paused\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Automatic failover is off."
      description: "`matriarch status` has the particulars. Next: matriarch resume RELEASE"
  - alert: MatriarchMaintenance
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"maintenance\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member is in maintenance."
      description: "`matriarch status` has the particulars. Next: matriarch maintenance MEMBER off"
  - alert: MatriarchNeverSynchronous
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"never_synchronous\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member's name keeps it from being synchronous."
      description: "`matriarch status` has the particulars. Next: on MEMBER: give it another name"
  - alert: MatriarchNoSyncStandby
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_sync_standby\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Commits are on the primary alone."
      description: "`matriarch status` has the particulars. Next: let a standby stream that is not tagged nosync, in a site that synchronous_cross_site allows"
  - alert: MatriarchNoTakeover
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_takeover\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Take-over is on, but a failover would wait for the lease."
      description: "`matriarch status` has the particulars. Next: mend the condition above"
  - alert: MatriarchFailoverSlow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"failover_slow\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A failover would take longer than matriarch.failover.target."
      description: "`matriarch status` has the particulars. Next: give the standbys faster disks or more memory, or reduce the write load"
  - alert: MatriarchReplaySlow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replay_slow\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby needs longer than matriarch.failover.target to replay its WAL."
      description: "`matriarch status` has the particulars. Next: on MEMBER: check its disk for an IOPS limit or other load"
  - alert: MatriarchCacheNotWarmed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"cache_not_warmed\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby cannot fetch or read the primary's working set."
      description: "`matriarch status` has the particulars. Next: on MEMBER: fix the cause above"
  - alert: MatriarchSwitchoverDue
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"switchover_due\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A switchover is due within an hour."
      description: "`matriarch status` has the particulars. Next: matriarch flush RELEASE switchover"
  - alert: MatriarchSiteMissing
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_missing\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Sites are used, but a member or witness names none."
      description: "`matriarch status` has the particulars. Next: set `site` in the node's file, and restart its service"
  - alert: MatriarchSiteMisspelt
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_misspelt\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The names of two sites differ only in case."
      description: "`matriarch status` has the particulars. Next: spell `site` the same in the nodes' files, and restart their services"
  - alert: MatriarchSyncInOtherSite
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"sync_in_other_site\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A synchronous standby is not where synchronous_cross_site wants it."
      description: "`matriarch status` has the particulars. Next: let a standby of the wanted site stream"
  - alert: MatriarchOperationUnfinished
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"operation_unfinished\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A restore, upgrade, import, rolling restart, rotation or move of the store has not ended."
      description: "`matriarch status` has the particulars. Next: matriarch operation"
  - alert: MatriarchOperationFailed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"operation_failed\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A long operation has failed, and no command has shown that yet."
      description: "`matriarch status` has the particulars. Next: matriarch operation follow"
  - alert: MatriarchMemberHeld
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_held\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The operation has ended without a member, which still waits for it."
      description: "`matriarch status` has the particulars. Next: on MEMBER: stop the service, move DATA_DIR and DATA_DIR.operation away, and start it"
  - alert: MatriarchRenewalUnfinished
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"renewal_unfinished\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: What a removed host knows still counts."
      description: "`matriarch status` has the particulars. Next: matriarch rotate-secrets --finish"
  - alert: MatriarchValuesNotApplied
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"values_not_applied\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The cluster is not as its values say."
      description: "`matriarch status` has the particulars. Next: correct the values or the Secret"
  - alert: MatriarchImportDiverged
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"import_diverged\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Somebody has written there, and the open side lacks that."
      description: "`matriarch status` has the particulars. Next: see /usr/share/doc/matriarch/reference/import.md"
  - alert: MatriarchImportShut
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"import_shut\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Both sides are closed, because the one that is to be opened does not answer."
      description: "`matriarch status` has the particulars. Next: bring that side back"
  - alert: MatriarchImportStalled
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"import_stalled\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The closed side does not follow, and the open one keeps WAL for it."
      description: "`matriarch status` has the particulars. Next: see /usr/share/doc/matriarch/reference/import.md"
  - alert: MatriarchArchiveGap
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"archive_gap\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The present cannot be restored."
      description: "`matriarch status` has the particulars. Next: matriarch backup now"
  - alert: MatriarchRepositoryFull
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"repository_full\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Nothing more is archived."
      description: "`matriarch status` has the particulars. Next: matriarch backup expire"
  - alert: MatriarchDamagedPages
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"damaged_pages\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member's data is damaged."
      description: "`matriarch status` has the particulars. Next: matriarch backup now --type full --member MEMBER"
  - alert: MatriarchForeignTimeline
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"foreign_timeline\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A recovery may follow the wrong one."
      description: "`matriarch status` has the particulars. Next: matriarch switchover"
  - alert: MatriarchRepositoryTrouble
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"repository_trouble\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The repository cannot be read, or a member is not set up for it."
      description: "`matriarch status` has the particulars. Next: matriarch backup list"
  - alert: MatriarchBackupOverdue
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"backup_overdue\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: It has failed, or is twice as old as it should be."
      description: "`matriarch status` has the particulars. Next: matriarch backup now"
  - alert: MatriarchBackupUnverified
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"backup_unverified\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: It has failed, or is overdue."
      description: "`matriarch status` has the particulars. Next: matriarch backup verify"
  - alert: MatriarchHistoryNotKept
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"history_not_kept\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member will forget what happened when its agent ends."
      description: "`matriarch status` has the particulars. Next: on MEMBER: let the service's user write to that directory"
  - alert: MatriarchChecksAreUnknown
    expr: "count(min by (check) (matriarch_check{scope=\"RELEASE\"}) == 2) or absent(matriarch_check{scope=\"RELEASE\"})"
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Some checks cannot be made"
      description: "`matriarch status` says which, and why"
