# Alerts for one ddb cluster.  Prometheus scrapes the ddb-exporter(8) of each host, in a job with the name ddb.
# `ddb metrics --prometheus` prints that configuration.
#
# The commands of an action change nothing.  Run them on the host that the summary names, or else on any.
# severity: page wakes somebody up, ticket can wait until the morning.
groups:
  - name: ddb-clients
    rules:
      - record: ddb:failed:ratio5m
        expr: sum(rate(ddb_canary_requests_total{result="failed"}[5m])) / sum(rate(ddb_canary_requests_total[5m]))
      - record: ddb:failed:ratio30m
        expr: sum(rate(ddb_canary_requests_total{result="failed"}[30m])) / sum(rate(ddb_canary_requests_total[30m]))
      - record: ddb:failed:ratio1h
        expr: sum(rate(ddb_canary_requests_total{result="failed"}[1h])) / sum(rate(ddb_canary_requests_total[1h]))
      - record: ddb:failed:ratio6h
        expr: sum(rate(ddb_canary_requests_total{result="failed"}[6h])) / sum(rate(ddb_canary_requests_total[6h]))
      - record: ddb:failed:ratio3d
        expr: sum(rate(ddb_canary_requests_total{result="failed"}[3d])) / sum(rate(ddb_canary_requests_total[3d]))

      - alert: DdbWrongAnswer
        expr: increase(ddb_canary_wrong_total[5m]) > 0
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} got an answer that is wrong"
          action: "Stop writing what depends on it.  `ddb-scrub findings` says which copies differ."

      # The objective is 99.99 %: in 30 days 0.01 % of the requests may fail.
      # The least numbers of failures matter only while Prometheus has less history than a window.
      - alert: DdbUnavailable
        expr: ((ddb:failed:ratio5m > 14.4 * 0.0001 and ddb:failed:ratio1h > 14.4 * 0.0001) or (ddb:failed:ratio30m > 6 * 0.0001 and ddb:failed:ratio6h > 6 * 0.0001)) and sum(increase(ddb_canary_requests_total{result="failed"}[6h])) > 30
        labels: { severity: page }
        annotations:
          summary: "requests fail so often that a month's error budget lasts only days"
          action: "`ddb status` says what is down."

      - alert: DdbUnavailableSlowly
        expr: ddb:failed:ratio6h > 0.0001 and ddb:failed:ratio3d > 0.0001 and sum(increase(ddb_canary_requests_total{result="failed"}[3d])) > 100
        labels: { severity: ticket }
        annotations:
          summary: "more requests fail than the objective allows"
          action: "`ddb availability --days 3` says which.  Run it on each host: it shows only the canary there."

      - alert: DdbCanarySilent
        expr: time() - ddb_canary_last_success_time_seconds > 120 or absent(ddb_canary_last_success_time_seconds)
        labels: { severity: page }
        annotations:
          summary: "no request of a canary has succeeded for two minutes, or there is no canary"
          action: "`ddb status`; and is ddb-canary running?"

  - name: ddb-tables
    rules:
      - record: ddb:table_failed:ratio5m
        expr: sum by (table) (rate(ddb_table_requests_total{status="5xx"}[5m])) / sum by (table) (rate(ddb_table_requests_total[5m]))
      - record: ddb:table_failed:ratio30m
        expr: sum by (table) (rate(ddb_table_requests_total{status="5xx"}[30m])) / sum by (table) (rate(ddb_table_requests_total[30m]))
      - record: ddb:table_failed:ratio1h
        expr: sum by (table) (rate(ddb_table_requests_total{status="5xx"}[1h])) / sum by (table) (rate(ddb_table_requests_total[1h]))
      - record: ddb:table_failed:ratio6h
        expr: sum by (table) (rate(ddb_table_requests_total{status="5xx"}[6h])) / sum by (table) (rate(ddb_table_requests_total[6h]))

      # The same objective for each table.  Of fewer than 1,000 requests in 5 minutes a single failure would be too many.
      - alert: DdbTable
        expr: ((ddb:table_failed:ratio5m > 14.4 * 0.0001 and ddb:table_failed:ratio1h > 14.4 * 0.0001) or (ddb:table_failed:ratio30m > 6 * 0.0001 and ddb:table_failed:ratio6h > 6 * 0.0001)) and sum by (table) (increase(ddb_table_requests_total[5m])) >= 1000
        labels: { severity: page }
        annotations:
          summary: "requests for table {{ $labels.table }} fail so often that a month's error budget lasts only days"
          action: "`ddb status` says whether its partitions have leaders."

  - name: ddb-cluster
    rules:
      - alert: DdbIndexGap
        expr: increase(ddb_node_index_gaps_total[5m]) > 0
        labels: { severity: page }
        annotations:
          summary: "a global index on {{ $labels.process }} at {{ $labels.instance }} has lost changes"
          action: "The node's log names the group with the gap, and `ddb status --json` its index.  Drop that index and add it again; see ddb-index(1)."

      - alert: DdbIndexLag
        expr: histogram_quantile(0.99, sum by (le) (rate(ddb_node_index_lag_seconds_bucket[5m]))) > 5
        labels: { severity: page }
        annotations:
          summary: "global indexes are seconds behind; at 10 s writes wait for them"
          action: "`ddb top -n 1` shows the busy tables and the slow nodes."

      - alert: DdbMapIncomplete
        expr: ddb_memds_complete == 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} does not know where all tables are"
          action: "Is ddb-autoadmin running, and do most replicas of the catalogue?  `ddb status`"

      - alert: DdbDiskLow
        expr: max without (process) (ddb_node_disk_low > 0 or ddb_archive_disk_low > 0)
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: "host {{ $labels.instance }} is low on disk space"
          action: "`ddb du` shows what fills the disk.  Add space or delete data, before writes stop."

      - alert: DdbDiskFull
        expr: max without (process) (ddb_node_disk_full) > 0
        labels: { severity: page }
        annotations:
          summary: "a disk of host {{ $labels.instance }} is full, so its nodes take no writes"
          action: "`ddb du` shows what fills the disk.  Add space, or delete items or tables: reads and deletes still work."

      - alert: DdbDiskHangs
        expr: ddb_autoadmin_troubles{kind="disk"} > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "the disk of a node does not finish its writes"
          action: "`ddb status` names the node; see the log of that host's kernel."

      - alert: DdbNoLeader
        expr: ddb_autoadmin_troubles{kind="quorum"} > 0
        labels: { severity: page }
        annotations:
          summary: "some partitions have no leader, so requests for their items fail"
          action: "`ddb status` names a table, and says which nodes are down."

      - alert: DdbNoControlPlane
        expr: max(ddb_autoadmin_active) == 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "no autoadmin is active: tables cannot be created or changed, and lost replicas are not replaced"
          action: "Most replicas of the catalogue must be up.  `ddb status`"

      - alert: DdbArchiveFails
        expr: ddb_autoadmin_troubles{kind="archive"} > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "the archive cannot be written, or some times cannot be restored"
          action: "`ddb status` says why, and `ddb-archive status` how far each table lags."

      - alert: DdbArchiveDamaged
        expr: max without (process, instance) (ddb_archive_unacknowledged_losses) > 0
        labels: { severity: page }
        annotations:
          summary: "objects of the archive are missing or damaged, so some backups or times cannot be restored"
          action: "`ddb status` names them, and `ddb-archive verify --quick` lists all.  See Checking in ddb-archive(8)."

      - alert: DdbArchiveUnverified
        expr: min without (process, instance) (ddb_archive_verification_overdue) > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "the archive's {{ $labels.check }} check is overdue, so damage would stay unnoticed"
          action: "`ddb-archive status` shows the last check, and the agent's log says why.  See mend in ddb-archive(8)."

      - alert: DdbBackupFailed
        expr: ddb_autoadmin_troubles{kind="backup"} > 0
        labels: { severity: page }
        annotations:
          summary: "the last backup of a table has failed, no process works on a pending one, or one delays a deletion"
          action: "`ddb status` names the table and the reason.  Make another backup, or see acknowledge in ddb-archive(8)."

      - alert: DdbSettingsDrift
        expr: ddb_autoadmin_troubles{kind="settings"} > 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: "hosts differ in their archive, peers or root keys, one lacks a setting, or no host archives"
          action: "`ddb status` names the hosts, and the command that mends it."

      - alert: DdbItemsDamaged
        expr: ddb_autoadmin_troubles{kind="damage"} > 0
        labels: { severity: page }
        annotations:
          summary: "some items are damaged on every replica"
          action: "`ddb status` names the table.  Restore it; see DAMAGE in ddb-node(8)."

      - alert: DdbStreamRecordsLost
        expr: ddb_autoadmin_troubles{kind="stream"} > 0
        labels: { severity: page }
        annotations:
          summary: "a stream has lost records, so its readers get TrimmedDataAccessException"
          action: "`ddb status` names the table.  Readers that have missed the records must read the table again."

      - alert: DdbNodeHistory
        expr: ddb_autoadmin_troubles{kind="history"} > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "a node runs from an older copy, or has acknowledged writes that the cluster lacks"
          action: "`ddb status` names the node.  Delete none of its files; see COPIES OF A NODE in ddb-node(8)."

      - alert: DdbScrubFinding
        expr: ddb_autoadmin_troubles{kind="scrub"} > 0
        labels: { severity: page }
        annotations:
          summary: "some data is damaged, or differs between nodes"
          action: "`ddb status` names the host.  There `ddb-scrub findings` lists them; see explain in ddb-scrub(8)."

      - alert: DdbProcessDown
        expr: ddb_up == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} has not answered for five minutes"
          action: "`ddb status` says whether it is down or hangs."

      - alert: DdbHostDown
        expr: up{job="ddb"} == 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "host {{ $labels.instance }} has given no metrics for five minutes"
          action: "`ddb status` on another host says whether it is down.  If not, `ddb doctor` says whether it has an address for metrics."

      - alert: DdbHostdStalled
        expr: ddb_hostd_stalled_seconds > 300
        labels: { severity: ticket }
        annotations:
          summary: "ddb-hostd at {{ $labels.instance }} has not looked for changes of hosts for five minutes"
          action: "Restart ddb-hostd there.  `ddb status` shows whether that has helped."

      # One alarm for all processes that a link concerns.
      - alert: DdbLinkBroken
        expr: count(ddb_net_link_fault_seconds{state="detour"} >= 3) > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "a link between two hosts is broken, so the cluster depends on a third that carries their traffic"
          action: "`ddb status` names the hosts.  Check routes and firewalls between them, and do not stop the third."

      - alert: DdbLinkDegraded
        expr: max by (fault) (max_over_time(ddb_net_link_degraded[2m])) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "a link between two hosts flaps, is slow, or drops large packets"
          action: "`ddb status` names the hosts and the fault.  Check the network between them."

      - alert: DdbLinkLossy
        expr: max(max_over_time(ddb_net_link_loss_ratio[2m])) > 0
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "a link between two hosts loses packets, which makes requests slow"
          action: "`ddb status` names the hosts.  Check the network between them."

      - alert: DdbClockFar
        expr: max without (process) (ddb_node_clock_far) > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: "the clock of host {{ $labels.instance }} agrees with no majority of the nodes"
          action: "`ddb status` says by how much.  Have NTP set the clocks of all hosts."

      - alert: DdbClocksApart
        expr: max(ddb_node_clock_spread_seconds) > 0.5
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "the clocks of the nodes are more than half a second apart"
          action: "The time of a restore is off by as much.  `ddb doctor` compares the clocks; have NTP set them on all hosts."

      - alert: DdbFewReplicas
        expr: ddb_autoadmin_troubles{kind="replicas"} > 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "partitions have waited an hour for their third replica"
          action: "`ddb status` says whether it is being copied, what the copy is waiting for, or that a node has to be added."

      - alert: DdbResizeBlocked
        expr: ddb_autoadmin_troubles{kind="size"} > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "a host cannot change to the number of nodes that its settings ask for"
          action: "`ddb status` names the host, and says why."

      - alert: DdbThinGroups
        expr: ddb_node_thin_groups > 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "partitions of {{ $labels.process }} at {{ $labels.instance }} have had fewer than three replicas for 15 minutes"
          action: "`ddb status` says which node is missing.  If it will not come back, replace it; see ddb-cluster(7)."

      - alert: DdbSlowDisk
        expr: max by (instance) (histogram_quantile(0.99, sum by (instance, process, le) (rate(ddb_log_sync_seconds_bucket[5m])))) > 0.05
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: "a disk of host {{ $labels.instance }} takes more than 50 ms for a sync"
          action: "Every write waits for that.  `ddb top -n 1` compares the nodes.  What else uses the disk?"

      - alert: DdbApplyLag
        expr: histogram_quantile(0.99, sum by (instance, process, le) (rate(ddb_node_apply_lag_seconds_bucket[5m]))) > 5
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} is seconds behind in applying writes"
          action: "Its disk or its cores are too slow for this load.  `ddb top -n 1` shows the busy tables and nodes."

      # Balancing takes a few minutes.  What lasts longer is beyond it.
      - alert: DdbNodeSaturated
        expr: avg_over_time(ddb_node_pressure_ratio[5m]) > 0.9
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} has been nearly saturated for 15 minutes"
          action: "`ddb node balance --dry-run` shows whether balancing is off; `ddb hot` finds a hot key.  If all nodes are busy, add some."

      - alert: DdbElections
        expr: sum by (instance, process) (increase(ddb_node_elections_total[10m])) > 3 * max by (instance, process) (ddb_node_groups)
        labels: { severity: ticket }
        annotations:
          summary: "partitions of {{ $labels.process }} at {{ $labels.instance }} change their leader again and again"
          action: "`ddb events --since 1h` shows when.  Look for a network that loses packets, or a machine that stands still."

      - alert: DdbOverloaded
        expr: rate(ddb_router_overloaded_total[5m]) > 0
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} turns requests away because too many are under way"
          action: "`ddb top -n 1` shows what they are for, and who sends them.  More routers share the work."

      # A shortage may come and go, so this asks for a good part of the time.
      - alert: DdbRouterFull
        expr: avg_over_time(ddb_router_full[5m]) > 0.3
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} has no room for more {{ $labels.of }}, and drops or refuses clients"
          action: "Look for clients that hang or open too many connections.  `ddb status` names the limit; see Limits in ddb-router(8)."

      # A router that holds no keys has none that could be stale, unless it has yet to read them.
      - alert: DdbKeysStale
        expr: (ddb_router_access_age_seconds > 60 and ddb_router_access_records > 0) or ddb_router_access_usable == 0 or ddb_router_credentials_stale == 1
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} hears of no change of keys or policies, so a revoked key may still work there"
          action: "It cannot use its credentials file.  Or it reaches no autoadmin, and after --access-stale refuses all but root keys.  `ddb status`"

      - alert: DdbAuditLinesLost
        expr: increase(ddb_router_audit_lost_total[15m]) > 0
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} has lost lines of the audit log"
          action: "The disk of the home's log/ is full, slow or not writable.  `ddb du` shows its space; see ddb-audit(5)."

      # Only hosts that encrypt have these metrics.
      - alert: DdbEncryptionIncomplete
        expr: sum by (instance, process) (ddb_encrypted_bytes unless on (instance, process, key) ddb_encryption_key) > 0
        for: 1d
        labels: { severity: ticket }
        annotations:
          summary: "{{ $labels.process }} at {{ $labels.instance }} has had files with an old host key, or with none, for a day"
          action: "`ddb encrypt status` says which.  A full disk pauses the rewrite, and only you delete leftovers."

  # Each region shows the links that lead to it, so every region needs these rules.
  - name: ddb-regions
    rules:
      # A new replica is behind while it is filled, so this alarm waits longer than most fills take.
      - alert: DdbReplicationLag
        expr: ddb_replication_lag_seconds > 30 and ddb_replication_failing == 0
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: "table {{ $labels.table }} has been more than 30 s behind region {{ $labels.from }} for 15 minutes"
          action: "Run `ddb top -n 1` in both regions.  `ddb replica {{ $labels.table }}` says whether the replica is still being filled."

      - alert: DdbReplicationFails
        expr: count by (from) (ddb_replication_failing > 0) and on () max(ddb_relay_active) > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "the writes of region {{ $labels.from }} do not arrive"
          action: "`ddb status` and `ddb region list` say why.  If that region is lost, see ddb-regions(7)."

      - alert: DdbNoRelay
        expr: count(ddb_replication_failing > 0) unless on () max(ddb_relay_active) > 0
        for: 2m
        labels: { severity: page }
        annotations:
          summary: "no relay is active, so no write of another region arrives"
          action: "Is ddb-relay running on the hosts that have a router?  It also needs an active autoadmin.  `ddb status`"

      - alert: DdbRegionTrouble
        expr: ddb_autoadmin_troubles{kind="region"} > 0
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: "a global table has had a problem for an hour; tombstones pile up, or the regions' settings differ"
          action: "`ddb status` says which, and what to do."
