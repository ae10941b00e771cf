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
      summary: "RELEASE: There is no primary"
      description: "`matriarch why-no-leader` shows the cause, and which command helps"
  - alert: PostgresHasTwoPrimaries
    expr: "sum(patroni_primary{scope=\"RELEASE\"}) > 1"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Two members report that they are the primary"
      description: "Run `matriarch status`; if it shows SPLIT, stop the member that does not hold the lease"
  - alert: PostgresFailoverIsOff
    expr: "max(patroni_is_paused{scope=\"RELEASE\"}) == 1"
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Automatic failover has been off for more than an hour"
      description: "`matriarch resume` turns it on again"
  - alert: PostgresPrimaryChanged
    expr: "max(patroni_postgres_timeline{scope=\"RELEASE\"}) > max(patroni_postgres_timeline{scope=\"RELEASE\"} offset 10m)"
    for: 0s
    labels:
      severity: info
    annotations:
      summary: "RELEASE: Another member became the primary"
      description: "`matriarch events` shows the cause and the duration"
  - alert: PostgresBackupIsOld
    expr: "min(matriarch_last_backup_age_seconds{scope=\"RELEASE\"}) > 8 * 86400"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The last backup is more than eight days old"
      description: "Take a backup with `matriarch backup now`"
  - alert: PostgresNobodyCanTakeOver
    expr: "(count(patroni_postgres_streaming{scope=\"RELEASE\"} == 1 and patroni_failover_priority{scope=\"RELEASE\"} > 0) or vector(0)) == 0"
    for: 5m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: No standby can be promoted"
      description: "`matriarch why` shows what each standby is waiting for"
  - alert: PostgresIsDown
    expr: "patroni_postgres_running{scope=\"RELEASE\"} == 0"
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: PostgreSQL is not running"
      description: "`matriarch why` shows what the member is waiting for"
  - alert: PostgresStandbyDoesNotStream
    expr: "patroni_replica{scope=\"RELEASE\"} == 1 and patroni_postgres_streaming{scope=\"RELEASE\"} == 0"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The standby is not streaming"
      description: "`matriarch why` shows what the standby is waiting for"
  - alert: PostgresStandbyLags
    expr: "scalar(max(patroni_xlog_location{scope=\"RELEASE\"})) - patroni_xlog_replayed_location{scope=\"RELEASE\"} > 1e8 and patroni_replica{scope=\"RELEASE\"} == 1"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The standby is more than 100 MB behind"
      description: "Check the standby for long queries, and check its disk and network"
  - alert: PostgresConnectionsRunOut
    expr: "matriarch_connections{scope=\"RELEASE\"} > 0.85 * matriarch_max_connections{scope=\"RELEASE\"}"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: More than 85 % of max_connections are in use"
      description: "`matriarch top` shows the clients with the most connections"
  - alert: PostgresTransactionIsOld
    expr: "matriarch_oldest_transaction_seconds{scope=\"RELEASE\"} > 86400"
    for: 5m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: A transaction has been open for more than a day"
      description: "`matriarch top` shows its session"
  - alert: PostgresDiskRunsFull
    expr: "matriarch_disk_free_bytes{scope=\"RELEASE\"} < 0.4 * matriarch_disk_size_bytes{scope=\"RELEASE\"} and predict_linear(matriarch_disk_free_bytes{scope=\"RELEASE\"}[1h], 4 * 3600) < 0"
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: At the current rate, the disk of {{ $labels.path }} will be full within four hours"
      description: "`matriarch status` shows whether a slot or the archiver retains WAL; otherwise free up disk space"
  - alert: PostgresStoreIsUnreachable
    expr: "matriarch_store_reachable{scope=\"RELEASE\"} == 0"
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The member cannot reach the store, so it cannot be promoted"
      description: "Run `matriarch store status`, or check your external store with its own tools"
  - alert: PostgresFailsafeIsActive
    expr: "patroni_failsafe_mode_is_active{scope=\"RELEASE\"} == 1"
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The primary is running in failsafe mode, without the store"
      description: "Restore the store to service: no failover is possible until then"
  - alert: PostgresAgentIsStuck
    expr: "matriarch_decision_age_seconds{scope=\"RELEASE\"} > 60"
    for: 1m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: The agent has made no decision for a minute"
      description: "Check the log of the member's service"
  - alert: PostgresStoreDiskIsSlow
    expr: "matriarch_store_fsync_seconds{scope=\"RELEASE\",quantile=\"0.99\"} > 0.1"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: Writes to the store's disk take more than 100 ms, so leases may expire"
      description: "Move the store to a different disk from PostgreSQL's data"
  - alert: PostgresNeedsRestart
    expr: "patroni_pending_restart{scope=\"RELEASE\"} == 1"
    for: 1d
    labels:
      severity: info
    annotations:
      summary: "{{ $labels.name }} of RELEASE: Changed settings need a restart to take effect"
      description: "`matriarch rolling-restart` applies them with one switchover"
  - alert: PostgresCertificateEnds
    expr: "matriarch_api_certificate_seconds_left{scope=\"RELEASE\"} < 259200 or matriarch_store_certificate_seconds_left{scope=\"RELEASE\"} < 259200"
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: A certificate expires in less than three days"
      description: "Run `matriarch tls status` and `matriarch tls renew` on that node"
  - alert: PostgresMemberIsGone
    expr: "absent(patroni_version{scope=\"RELEASE\",name=\"RELEASE-0\"}) or absent(patroni_version{scope=\"RELEASE\",name=\"RELEASE-1\"})"
    for: 2m
    labels:
      severity: warning
    annotations:
      summary: "{{ $labels.name }} of RELEASE: Prometheus cannot scrape this member"
      description: "Check that the host and its service are running"
  - alert: MatriarchTwoPrimaries
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"two_primaries\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Two members are running as primaries (split brain)."
      description: "`matriarch status` shows the details. Next step: keep clients away from every primary that does not hold the leader key, then stop those servers"
  - alert: MatriarchNoLeaderKey
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_leader_key\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: There is no primary: no member holds the leader key."
      description: "`matriarch status` shows the details. Next step: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderWithoutMember
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_without_member\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The holder of the leader key is not registered as a member."
      description: "`matriarch status` shows the details. Next step: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderUnreachable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_unreachable\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The leader is unreachable."
      description: "`matriarch status` shows the details. Next step: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderNotRunning
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_not_running\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The leader's PostgreSQL is not running, or rejects its agent."
      description: "`matriarch status` shows the details. Next step: matriarch why-no-leader RELEASE"
  - alert: MatriarchLeaderInRecovery
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"leader_in_recovery\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The leader has not been promoted yet."
      description: "`matriarch status` shows the details. Next step: matriarch why MEMBER"
  - alert: MatriarchPrimaryPortClosed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"primary_port_closed\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: No standby can connect to the primary's PostgreSQL port."
      description: "`matriarch status` shows the details. Next step: on MEMBER: open PostgreSQL's port in the firewall, and check postgresql.listen and connect_address"
  - alert: MatriarchBothSitesLead
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"both_sites_lead\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Both sites accept writes (split brain)."
      description: "`matriarch status` shows the details. Next step: keep clients away from the site that was promoted earlier, and repair the network link: that site stops accepting writes as soon as one of its members reaches the other site"
  - alert: MatriarchSiteSuperseded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_superseded\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The other site has been promoted in place of this site."
      description: "`matriarch status` shows the details. Next step: matriarch site follow"
  - alert: MatriarchNoSiteLeads
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_site_leads\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Neither site has a primary."
      description: "`matriarch status` shows the details. Next step: matriarch promote-cluster"
  - alert: MatriarchSiteCannotFollow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_cannot_follow\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: This site cannot replicate from the other site with its current data."
      description: "`matriarch status` shows the details. Next step: matriarch site follow"
  - alert: MatriarchOtherSiteSilent
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"other_site_silent\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The other site is unreachable."
      description: "`matriarch status` shows the details. Next step: repair the other site, or the network link to it"
  - alert: MatriarchSiteUnready
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_unready\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The DR site cannot be promoted, or is more than 10 s behind."
      description: "`matriarch status` shows the details. Next step: fix the cause at the DR site, where `status` and `why` show details"
  - alert: MatriarchTransactionIdsUsedUp
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"transaction_ids_used_up\"} == 1)"
    for: 1m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: PostgreSQL rejects all writes to prevent transaction ID wraparound."
      description: "`matriarch status` shows the details. Next step: remove whatever holds back vacuum, and run VACUUM in that database"
  - alert: MatriarchCommitFails
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commit_fails\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The primary cannot commit."
      description: "`matriarch status` shows the details. Next step: fix the reported cause"
  - alert: MatriarchLockQueue
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"lock_queue\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Sessions are queued for a lock, and one has waited, or the blocker has been idle in transaction, for 10 s (matriarch.health.lock_queue_after)."
      description: "`matriarch status` shows the details. Next step: matriarch top RELEASE"
  - alert: MatriarchOldTransaction
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"old_transaction\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A transaction has held back vacuum for 2 hours (matriarch.health.old_transaction_after)."
      description: "`matriarch status` shows the details. Next step: matriarch top RELEASE"
  - alert: MatriarchTransactionIdsOld
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"transaction_ids_old\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The age of transaction or multixact IDs exceeds both 500 million and twice autovacuum's freeze age, or exceeds 1.6 billion; or 70 % of the multixact member space is used."
      description: "`matriarch status` shows the details. Next step: remove whatever holds back vacuum, and run VACUUM in that database"
  - alert: MatriarchRepeatedCrashes
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"repeated_crashes\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A server has crashed three times in ten minutes."
      description: "`matriarch status` shows the details. Next step: on MEMBER: look for \"terminated by signal\" in PostgreSQL's log"
  - alert: MatriarchMemberLost
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_lost\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member has disappeared from the store without being removed."
      description: "`matriarch status` shows the details. Next step: start the member again, or run: matriarch member remove MEMBER"
  - alert: MatriarchTwoClusters
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"two_clusters\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A recovery of the store has split the cluster in two."
      description: "`matriarch status` shows the details. Next step: choose the half whose data you want to keep; keep clients away from the other half, and stop its services and servers"
  - alert: MatriarchStoreEnded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_ended\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member's store process cannot run."
      description: "`matriarch status` shows the details. Next step: on MEMBER: fix the reported cause"
  - alert: MatriarchStoreUnreachable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_unreachable\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The store is unreachable, so no failover is possible."
      description: "`matriarch status` shows the details. Next step: restore the store to service"
  - alert: MatriarchStoreTakesNoWrites
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_takes_no_writes\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The store rejects writes, so no failover is possible."
      description: "`matriarch status` shows the details. Next step: free up space for the store, or grant the members write permission"
  - alert: MatriarchStoreVoterSilent
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_voter_silent\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A voting member of the embedded store is unreachable."
      description: "`matriarch status` shows the details. Next step: matriarch store status"
  - alert: MatriarchMemberWithoutStore
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_without_store\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member cannot reach the store."
      description: "`matriarch status` shows the details. Next step: on MEMBER: repair the member's connection to the store"
  - alert: MatriarchFailsafeActive
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"failsafe_active\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The primary is running in failsafe mode, without the store."
      description: "`matriarch status` shows the details. Next step: restore the store to service"
  - alert: MatriarchStoreFewVoters
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_few_voters\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The embedded store has fewer than three voting members."
      description: "`matriarch status` shows the details. Next step: matriarch invite"
  - alert: MatriarchStoreDiskNearlyFull
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_disk_nearly_full\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The store's disk on a member or witness is at least 90 % full."
      description: "`matriarch status` shows the details. Next step: on MEMBER: free up space on that disk"
  - alert: MatriarchStoreDiskSlow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_disk_slow\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A write to the store's disk takes half a second or more."
      description: "`matriarch status` shows the details. Next step: move embedded.data_dir to a different disk from PostgreSQL's data"
  - alert: MatriarchStoreMemberSilent
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"store_member_silent\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A non-voting member of the embedded store is unreachable."
      description: "`matriarch status` shows the details. Next step: matriarch store status"
  - alert: MatriarchSystemIdentifiersDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"system_identifiers_differ\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Members have data directories from different clusters."
      description: "`matriarch status` shows the details. Next step: stop the member with the wrong data, and correct its postgresql.data_dir or move that directory aside; do not change its scope, or it becomes a second primary"
  - alert: MatriarchConfigurationRefused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"configuration_refused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The dynamic configuration is invalid, and no member applies it."
      description: "`matriarch status` shows the details. Next step: matriarch edit-config RELEASE"
  - alert: MatriarchConfigurationDoubtful
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"configuration_doubtful\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A value in the dynamic configuration is invalid, so its default is used."
      description: "`matriarch status` shows the details. Next step: matriarch edit-config RELEASE"
  - alert: MatriarchCommandIgnored
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"command_ignored\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A command in the dynamic configuration is ignored because of matriarch.lock_commands."
      description: "`matriarch status` shows the details. Next step: matriarch edit-config RELEASE"
  - alert: MatriarchMixedVersions
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"mixed_versions\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Members run different versions of PostgreSQL."
      description: "`matriarch status` shows the details. Next step: matriarch upgrade-minor RELEASE --to VERSION"
  - alert: MatriarchSettingRefused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"setting_refused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: PostgreSQL rejects a configured setting, and would not start with it."
      description: "`matriarch status` shows the details. Next step: matriarch edit-config RELEASE"
  - alert: MatriarchDiskTrouble
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"disk_trouble\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A disk is full or does not accept writes, or the server cannot use its files."
      description: "`matriarch status` shows the details. Next step: on MEMBER: free up space on that disk, or repair the disk"
  - alert: MatriarchReplayStands
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replay_stands\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A standby receives WAL, but has replayed none for 10 s."
      description: "`matriarch status` shows the details. Next step: on MEMBER: find out what PostgreSQL's startup process is waiting for"
  - alert: MatriarchDatabaseClosed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"database_closed\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A host lacks the locale of a database."
      description: "`matriarch status` shows the details. Next step: on MEMBER: install that locale"
  - alert: MatriarchCannotFork
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"cannot_fork\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The postmaster cannot fork new processes."
      description: "`matriarch status` shows the details. Next step: on MEMBER: free up memory, or raise the process limit"
  - alert: MatriarchNoConnections
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_connections\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The postmaster hangs, and accepts no new connections."
      description: "`matriarch status` shows the details. Next step: on MEMBER: find out why the postmaster hangs"
  - alert: MatriarchConnectionsUsedUp
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"connections_used_up\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A server has no free connection slots."
      description: "`matriarch status` shows the details. Next step: on MEMBER: terminate idle sessions, or raise max_connections"
  - alert: MatriarchAgentStuck
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"agent_stuck\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: An agent is unresponsive."
      description: "`matriarch status` shows the details. Next step: on MEMBER: kill the process 'matriarch agent'"
  - alert: MatriarchCertificateEnded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"certificate_ended\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A certificate has expired."
      description: "`matriarch status` shows the details. Next step: on MEMBER: matriarch tls renew"
  - alert: MatriarchStandbyUnfit
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"standby_unfit\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby could not serve as the primary."
      description: "`matriarch status` shows the details. Next step: matriarch why MEMBER"
  - alert: MatriarchMemberUnreachable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_unreachable\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby is unreachable."
      description: "`matriarch status` shows the details. Next step: on MEMBER: systemctl status matriarch@RELEASE"
  - alert: MatriarchMemberNotRunning
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_not_running\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby's PostgreSQL is not running, or rejects its agent."
      description: "`matriarch status` shows the details. Next step: matriarch why MEMBER"
  - alert: MatriarchWatchdogUnusable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"watchdog_unusable\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member cannot open its watchdog."
      description: "`matriarch status` shows the details. Next step: on MEMBER: give the service access to its watchdog device"
  - alert: MatriarchDiskNearlyFull
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"disk_nearly_full\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A disk is at least 90 % full."
      description: "`matriarch status` shows the details. Next step: on MEMBER: free up space on that disk, or repair the disk"
  - alert: MatriarchArchiveTrouble
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"archive_trouble\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The WAL archive is missing WAL, or is not responding."
      description: "`matriarch status` shows the details. Next step: on MEMBER: fix archive_command, or the WAL archive"
  - alert: MatriarchCertificateEnds
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"certificate_ends\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A certificate expires soon."
      description: "`matriarch status` shows the details. Next step: on MEMBER: matriarch tls renew"
  - alert: MatriarchPendingRestart
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"pending_restart\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Changed settings need a restart to take effect."
      description: "`matriarch status` shows the details. Next step: matriarch rolling-restart RELEASE"
  - alert: MatriarchSiteCutOff
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_cut_off\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: This standby cluster is not streaming from the primary site."
      description: "`matriarch status` shows the details. Next step: fix the reported cause at the primary site, or correct standby_cluster with matriarch edit-config RELEASE"
  - alert: MatriarchLargePacketsLost
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"large_packets_lost\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The network drops large packets."
      description: "`matriarch status` shows the details. Next step: set the same MTU on all hosts and switches"
  - alert: MatriarchDiverged
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"diverged\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A former primary's timeline has diverged, so it cannot replicate."
      description: "`matriarch status` shows the details. Next step: matriarch reinit RELEASE MEMBER"
  - alert: MatriarchNotStreaming
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"not_streaming\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby that should be streaming is not."
      description: "`matriarch status` shows the details. Next step: matriarch why MEMBER"
  - alert: MatriarchNotCompared
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"not_compared\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby cannot determine whether it has diverged."
      description: "`matriarch status` shows the details. Next step: matriarch why MEMBER"
  - alert: MatriarchTimelineDiffers
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"timeline_differs\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby is not on the leader's timeline."
      description: "`matriarch status` shows the details. Next step: matriarch why MEMBER"
  - alert: MatriarchReplayPaused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replay_paused\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: WAL replay is paused on a standby."
      description: "`matriarch status` shows the details. Next step: on MEMBER: SELECT pg_wal_replay_resume()"
  - alert: MatriarchStandbyBehind
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"standby_behind\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby is at least 128 MB behind, apart from any configured replay delay."
      description: "`matriarch status` shows the details. Next step: on MEMBER: check for long queries, and check the standby's disk, network and restore_command"
  - alert: MatriarchLacksSlots
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"lacks_slots\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby has no persistent copy of a permanent or failover slot."
      description: "`matriarch status` shows the details. Next step: matriarch events RELEASE"
  - alert: MatriarchSlotNotMade
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_not_made\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The primary lacks a permanent logical slot."
      description: "`matriarch status` shows the details. Next step: on the primary: look for \"Failed to create logical replication slot\" in the log"
  - alert: MatriarchSlotNotKept
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_not_kept\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A logical slot that is in use would be lost in a failover."
      description: "`matriarch status` shows the details. Next step: matriarch edit-config RELEASE"
  - alert: MatriarchCommitsUnprotected
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commits_unprotected\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: matriarch.protect_commits is on, but a server has not loaded the matriarch_commits module."
      description: "`matriarch status` shows the details. Next step: fix the reported cause, then run: matriarch restart RELEASE MEMBER"
  - alert: MatriarchConsumerAhead
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"consumer_ahead\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A logical consumer reconnected at a position that the primary never had, or that precedes its slot."
      description: "`matriarch status` shows the details. Next step: stop that consumer, then resynchronize it"
  - alert: MatriarchSlotLost
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_lost\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A replication slot was invalidated, or the new primary had no copy of it."
      description: "`matriarch status` shows the details. Next step: stop the slot's consumer, drop the slot, and resynchronize the consumer"
  - alert: MatriarchSlotDropped
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_dropped\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A logical slot that was not permanent has been dropped."
      description: "`matriarch status` shows the details. Next step: matriarch clear slot_dropped:SLOT"
  - alert: MatriarchHbaOverwritten
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"hba_overwritten\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Rules that were added manually to pg_hba.conf have been overwritten."
      description: "`matriarch status` shows the details. Next step: matriarch clear hba_overwritten:MEMBER"
  - alert: MatriarchPrimaryReadOnly
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"primary_read_only\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The primary is read-only, and rejects the applications' writes."
      description: "`matriarch status` shows the details. Next step: matriarch edit-config RELEASE -p default_transaction_read_only=off"
  - alert: MatriarchAgentLogin
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"agent_login\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: An agent could not reconnect to its own PostgreSQL."
      description: "`matriarch status` shows the details. Next step: fix the role or pg_hba, or correct postgresql.authentication.superuser and reload"
  - alert: MatriarchReplicationLogin
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replication_login\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member could not stream from another member."
      description: "`matriarch status` shows the details. Next step: fix the reported cause"
  - alert: MatriarchLibraryMissing
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"library_missing\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A member lacks a library that its server needs."
      description: "`matriarch status` shows the details. Next step: on MEMBER: install the package that provides this library"
  - alert: MatriarchRewindLogin
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"rewind_login\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A former primary could not be rewound."
      description: "`matriarch status` shows the details. Next step: fix the reported cause"
  - alert: MatriarchScriptMissing
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"script_missing\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A script that a failover or a reinitialization needs could not be run."
      description: "`matriarch status` shows the details. Next step: on MEMBER: install the script for PostgreSQL's user, or correct the node's configuration file and reload"
  - alert: MatriarchFileRefused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"file_refused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A node's configuration file is invalid: its agent uses the old settings, and would not start again."
      description: "`matriarch status` shows the details. Next step: on MEMBER: correct the node's configuration file, and reload"
  - alert: MatriarchTlsFileUnusable
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"tls_file_unusable\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: PostgreSQL would not start again, because it cannot use its certificate or key."
      description: "`matriarch status` shows the details. Next step: on MEMBER: fix that file"
  - alert: MatriarchPlaceholderSecret
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"placeholder_secret\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A secret is a placeholder from a sample file, so anyone can log in with it."
      description: "`matriarch status` shows the details. Next step: matriarch rotate-secrets"
  - alert: MatriarchHbaEdited
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"hba_edited\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member's pg_hba.conf differs from the configured rules."
      description: "`matriarch status` shows the details. Next step: matriarch reload RELEASE MEMBER"
  - alert: MatriarchOldProgram
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"old_program\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A server runs an older binary than the installed one."
      description: "`matriarch status` shows the details. Next step: matriarch rolling-restart RELEASE"
  - alert: MatriarchHealthCommand
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"health_command\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Your own health command fails on a member."
      description: "`matriarch status` shows the details. Next step: on MEMBER: investigate what that command tests"
  - alert: MatriarchLogLinesDropped
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"log_lines_dropped\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Lines of PostgreSQL's log could not be written within the last 15 minutes."
      description: "`matriarch status` shows the details. Next step: on MEMBER: free up space on the log's disk, or repair the disk"
  - alert: MatriarchArchiveBehind
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"archive_behind\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: WAL files are waiting and none was archived for 30 s, or one has waited for a minute."
      description: "`matriarch status` shows the details. Next step: on MEMBER: fix archive_command, or the WAL archive"
  - alert: MatriarchSlotHoldsWal
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_holds_wal\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A replication slot retains more WAL than max_wal_size."
      description: "`matriarch status` shows the details. Next step: find out why the slot's consumer is behind"
  - alert: MatriarchSlotHoldsVacuum
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"slot_holds_vacuum\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A logical slot holds back vacuum of the catalogs by more transactions than vacuum_freeze_min_age."
      description: "`matriarch status` shows the details. Next step: find out why the slot's consumer is behind"
  - alert: MatriarchStrangerConfirms
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"stranger_confirms\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: An unmanaged WAL receiver uses a member's name, and could acknowledge commits."
      description: "`matriarch status` shows the details. Next step: give that receiver a different application_name"
  - alert: MatriarchSubscriptionUnprotected
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"subscription_unprotected\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A subscription confirms rows to its publisher before a standby has them."
      description: "`matriarch status` shows the details. Next step: on MEMBER: ALTER SUBSCRIPTION NAME SET (synchronous_commit = on)"
  - alert: MatriarchSubscriptionStopped
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"subscription_stopped\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A subscription receives nothing from its publisher."
      description: "`matriarch status` shows the details. Next step: on MEMBER: look for \"logical replication\" in PostgreSQL's log"
  - alert: MatriarchSubscriptionIncomplete
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"subscription_incomplete\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A subscription's initial copy of a table fails, so that table receives no rows."
      description: "`matriarch status` shows the details. Next step: on MEMBER: look for the table's name in PostgreSQL's log"
  - alert: MatriarchVirtualIp
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"virtual_ip\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The virtual IP is missing on the primary, is set on another member, or would not move in a failover."
      description: "`matriarch status` shows the details. Next step: on MEMBER: restart the service"
  - alert: MatriarchCollationVersion
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"collation_version\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A host's collation version differs from the one that the indexes were built with."
      description: "`matriarch status` shows the details. Next step: install the same C library and ICU versions on all members"
  - alert: MatriarchApiLoginsDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"api_logins_differ\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Members have different REST API credentials, so they reject requests from each other and from commands."
      description: "`matriarch status` shows the details. Next step: set the same restapi.authentication in every node's configuration file"
  - alert: MatriarchSettingsDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"settings_differ\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A failover would change a setting."
      description: "`matriarch status` shows the details. Next step: matriarch edit-config RELEASE"
  - alert: MatriarchLibrariesDiffer
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"libraries_differ\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Members have different versions of an extension or library."
      description: "`matriarch status` shows the details. Next step: install the same version of that package on every member"
  - alert: MatriarchRouterAstray
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_astray\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A router does not send clients to the primary."
      description: "`matriarch status` shows the details. Next step: on the router's host: systemctl status 'matriarch-*'"
  - alert: MatriarchRouterPaused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_paused\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A PgBouncer is paused, so its clients are waiting."
      description: "`matriarch status` shows the details. Next step: run RESUME in PgBouncer's admin console"
  - alert: MatriarchRouterTrusted
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_trusted\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A router's clients can connect without a password."
      description: "`matriarch status` shows the details. Next step: matriarch hba list"
  - alert: MatriarchRouterShutOut
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_shut_out\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: pg_hba prevents a PgBouncer from looking up users, or a router rejects clients that pg_hba allows."
      description: "`matriarch status` shows the details. Next step: matriarch hba add LINE"
  - alert: MatriarchRouterBypassesHba
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_bypasses_hba\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A router admits clients that pg_hba rejects."
      description: "`matriarch status` shows the details. Next step: matriarch hba list"
  - alert: MatriarchPoolUnguarded
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"pool_unguarded\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: In a transaction pool, a client's session state leaks to the next client, or is lost without an error."
      description: "`matriarch status` shows the details. Next step: on the router's host: matriarch route pgbouncer --pool session"
  - alert: MatriarchRouterOutdated
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_outdated\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A router was set up by an earlier version of Matriarch."
      description: "`matriarch status` shows the details. Next step: on the router's host: matriarch route PROGRAM"
  - alert: MatriarchRouterNotFollowed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"router_not_followed\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A router agent is unreachable or failing, so its router may miss a change."
      description: "`matriarch status` shows the details. Next step: on the router's host: systemctl status 'matriarch-*'"
  - alert: MatriarchCommitsBlocked
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commits_blocked\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Commits are blocked, because strict mode is on and no standby is streaming."
      description: "`matriarch status` shows the details. Next step: restore a standby to service"
  - alert: MatriarchCommitsWait
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"commits_wait\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Commits have been waiting for a synchronous standby for 2 s or more."
      description: "`matriarch status` shows the details. Next step: check the synchronous standby's disk, and its network connection to the primary"
  - alert: MatriarchSyncOverridden
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"sync_overridden\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: ALTER SYSTEM overrides synchronous_standby_names, which can disable synchronous replication."
      description: "`matriarch status` shows the details. Next step: on MEMBER: ALTER SYSTEM RESET synchronous_standby_names; SELECT pg_reload_conf()"
  - alert: MatriarchNoCandidate
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_candidate\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: No standby can be promoted."
      description: "`matriarch status` shows the details. Next step: fix what prevents the standbys from being promoted, or add a standby"
  - alert: MatriarchPaused
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"paused\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The cluster is paused, so automatic failover is off."
      description: "`matriarch status` shows the details. Next step: matriarch resume RELEASE"
  - alert: MatriarchMaintenance
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"maintenance\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member is in maintenance."
      description: "`matriarch status` shows the details. Next step: matriarch maintenance MEMBER off"
  - alert: MatriarchNeverSynchronous
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"never_synchronous\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member's name prevents it from becoming a synchronous standby."
      description: "`matriarch status` shows the details. Next step: on MEMBER: rename the member"
  - alert: MatriarchNoSyncStandby
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_sync_standby\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: There is no synchronous standby, so commits wait only for the primary."
      description: "`matriarch status` shows the details. Next step: run a streaming standby that is not tagged nosync, in a site that synchronous_cross_site allows"
  - alert: MatriarchNoTakeover
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"no_takeover\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Fast failover is on, but a failover would wait for the lease to expire."
      description: "`matriarch status` shows the details. Next step: fix the reported cause"
  - alert: MatriarchFailoverSlow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"failover_slow\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A failover would take longer than matriarch.failover.target."
      description: "`matriarch status` shows the details. Next step: give the standbys faster disks or more memory, or reduce the write load"
  - alert: MatriarchReplaySlow
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"replay_slow\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby needs longer than matriarch.failover.target to replay its WAL."
      description: "`matriarch status` shows the details. Next step: on MEMBER: check its disk for an IOPS limit or other load"
  - alert: MatriarchCacheNotWarmed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"cache_not_warmed\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A standby cannot fetch or read the primary's working set."
      description: "`matriarch status` shows the details. Next step: on MEMBER: fix the reported cause"
  - alert: MatriarchSwitchoverDue
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"switchover_due\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A switchover is due within an hour."
      description: "`matriarch status` shows the details. Next step: matriarch flush RELEASE switchover"
  - alert: MatriarchSiteMissing
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_missing\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Sites are in use, but a member or witness has no site set."
      description: "`matriarch status` shows the details. Next step: set `site` in the node's configuration file, and restart its service"
  - alert: MatriarchSiteMisspelt
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"site_misspelt\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The names of two sites differ only in case."
      description: "`matriarch status` shows the details. Next step: spell `site` identically in the nodes' configuration files, and restart their services"
  - alert: MatriarchSyncInOtherSite
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"sync_in_other_site\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A synchronous standby is not in a site that synchronous_cross_site specifies."
      description: "`matriarch status` shows the details. Next step: run a streaming standby in a site that synchronous_cross_site specifies"
  - alert: MatriarchOperationUnfinished
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"operation_unfinished\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A restore, upgrade, import, rolling restart, secret rotation or store move has not finished."
      description: "`matriarch status` shows the details. Next step: matriarch operation"
  - alert: MatriarchOperationFailed
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"operation_failed\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: An operation has failed, and no command has shown the failure yet."
      description: "`matriarch status` shows the details. Next step: matriarch operation follow"
  - alert: MatriarchMemberHeld
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"member_held\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: An operation finished without a member, which is still held and cannot start PostgreSQL."
      description: "`matriarch status` shows the details. Next step: on MEMBER: stop the service, move DATA_DIR and DATA_DIR.operation aside, and start the service"
  - alert: MatriarchRenewalUnfinished
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"renewal_unfinished\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Secret rotation is incomplete: the old CA or secret is still accepted."
      description: "`matriarch status` shows the details. Next step: matriarch rotate-secrets --finish"
  - alert: MatriarchValuesNotApplied
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"values_not_applied\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The Helm chart's values have not been applied to the cluster."
      description: "`matriarch status` shows the details. Next step: correct the values or the Secret"
  - alert: MatriarchImportDiverged
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"import_diverged\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The inactive side of an import has been written to, and the writable side lacks those changes."
      description: "`matriarch status` shows the details. Next step: see /usr/share/doc/matriarch/reference/import.md"
  - alert: MatriarchImportShut
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"import_shut\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: Neither side of an import is writable, because the side that should become writable is unreachable."
      description: "`matriarch status` shows the details. Next step: restore that side to service"
  - alert: MatriarchImportStalled
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"import_stalled\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The inactive side of an import is not replicating, and the writable side retains WAL for it."
      description: "`matriarch status` shows the details. Next step: see /usr/share/doc/matriarch/reference/import.md"
  - alert: MatriarchArchiveGap
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"archive_gap\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The WAL archive has a gap, so recovery to the present is impossible."
      description: "`matriarch status` shows the details. Next step: matriarch backup now"
  - alert: MatriarchRepositoryFull
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"repository_full\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: The backup repository is full, so WAL archiving has stopped."
      description: "`matriarch status` shows the details. Next step: matriarch backup expire"
  - alert: MatriarchDamagedPages
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"damaged_pages\"} == 1)"
    for: 3m
    labels:
      severity: critical
    annotations:
      summary: "RELEASE: A backup found damaged pages on a member."
      description: "`matriarch status` shows the details. Next step: matriarch backup now --type full --member MEMBER"
  - alert: MatriarchForeignTimeline
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"foreign_timeline\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Another server has archived into the repository, so a recovery may follow the wrong timeline."
      description: "`matriarch status` shows the details. Next step: matriarch switchover"
  - alert: MatriarchRepositoryTrouble
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"repository_trouble\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The backup repository is unreadable, or a member is not configured for it."
      description: "`matriarch status` shows the details. Next step: matriarch backup list"
  - alert: MatriarchBackupOverdue
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"backup_overdue\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The last backup failed, or is older than twice the backup interval."
      description: "`matriarch status` shows the details. Next step: matriarch backup now"
  - alert: MatriarchBackupUnverified
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"backup_unverified\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: The last restore test failed, or a restore test is overdue."
      description: "`matriarch status` shows the details. Next step: matriarch backup verify"
  - alert: MatriarchHistoryNotKept
    expr: "max by (scope) (matriarch_check{scope=\"RELEASE\",check=\"history_not_kept\"} == 1)"
    for: 10m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: A member cannot write its event log to disk, and will lose it when its agent stops."
      description: "`matriarch status` shows the details. Next step: on MEMBER: give the service's user write access to that directory"
  - alert: MatriarchChecksAreUnknown
    expr: "count(min by (check) (matriarch_check{scope=\"RELEASE\"}) == 2) or absent(matriarch_check{scope=\"RELEASE\"})"
    for: 15m
    labels:
      severity: warning
    annotations:
      summary: "RELEASE: Some checks cannot be run"
      description: "`matriarch status` shows which checks, and why"
