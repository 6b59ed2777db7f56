# What promtool plays to contrib/prometheus/ddb.rules.yml: each alarm rises when it should, and is silent otherwise.
rule_files: [ddb.rules.yml]
evaluation_interval: 1m

tests:
  - name: a few failures in the first minutes
    interval: 1m
    input_series:
      - { series: 'ddb_canary_requests_total{process="canary-a",op="get",result="ok"}', values: '0+360x10' }
      - { series: 'ddb_canary_requests_total{process="canary-a",op="get",result="failed"}', values: '0x5 12x5' }
    alert_rule_test:
      - { eval_time: 8m, alertname: DdbUnavailable }
      - { eval_time: 8m, alertname: DdbUnavailableSlowly }

  - name: a cluster that is well
    interval: 1m
    input_series:
      - { series: 'ddb_canary_requests_total{process="canary-a",op="get",result="ok"}', values: '0+60x120' }
      - { series: 'ddb_canary_requests_total{process="canary-a",op="get",result="failed"}', values: '0x120' }
      - { series: 'ddb_canary_wrong_total{process="canary-a"}', values: '0x120' }
      - { series: 'ddb_canary_last_success_time_seconds{process="canary-a"}', values: '0+60x120' }
      - { series: 'ddb_memds_complete{process="memds"}', values: '1x120' }
      - { series: 'ddb_node_index_gaps_total{process="node-a"}', values: '0x120' }
      - { series: 'ddb_node_disk_full{process="node-a"}', values: '0x120' }
      - { series: 'ddb_node_disk_low{process="node-a"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="disk"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="quorum"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="replicas"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="size"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="archive"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="backup"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="stream"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="damage"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="history"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="scrub"}', values: '0x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="settings"}', values: '0x120' }
      - { series: 'ddb_autoadmin_active{process="autoadmin-1"}', values: '1x120' }
      - { series: 'ddb_autoadmin_active{process="autoadmin-2"}', values: '0x120' }
      - { series: 'ddb_up{process="archive"}', values: '1x107 0x2 1x9' }
      - { series: 'ddb_node_thin_groups{process="node-a"}', values: '0x120' }
      - { series: 'ddb_node_clock_far{process="node-a"}', values: '0x120' }
      - { series: 'ddb_node_clock_spread_seconds{process="node-a"}', values: '0.05x120' }
      - { series: 'ddb_node_elections_total{process="node-a"}', values: '5x120' }
      - { series: 'ddb_node_groups{process="node-a"}', values: '5x120' }
      - { series: 'ddb_log_sync_seconds_bucket{process="node-a",le="0.001023"}', values: '0+100x120' }
      - { series: 'ddb_log_sync_seconds_bucket{process="node-a",le="+Inf"}', values: '0+100x120' }
      - { series: 'ddb_node_pressure_ratio{process="node-a"}', values: '0.4x100 1x10 0.4x10' }
      - { series: 'ddb_router_overloaded_total{process="router"}', values: '0x120' }
      - { series: 'ddb_router_full{process="router",of="connections"}', values: '0x108 1 0x11' }
      - { series: 'ddb_router_access_records{process="router"}', values: '5x120' }
      - { series: 'ddb_router_access_age_seconds{process="router"}', values: '1x108 70 1x11' }
      - { series: 'ddb_router_access_usable{process="router"}', values: '1x120' }
      - { series: 'ddb_router_access_records{process="without-keys"}', values: '0x120' }
      - { series: 'ddb_router_access_age_seconds{process="without-keys"}', values: '0+60x120' }
      - { series: 'ddb_router_audit_lost_total{process="router"}', values: '0x20 7x100' }
      - { series: 'ddb_table_requests_total{process="router",table="music",status="2xx"}', values: '0+6000x120' }
      - { series: 'ddb_table_requests_total{process="router",table="music",status="5xx"}', values: '0x120' }
      - { series: 'ddb_table_requests_total{process="router",table="seldom",status="2xx"}', values: '0+10x120' }
      - { series: 'ddb_table_requests_total{process="router",table="seldom",status="5xx"}', values: '0+1x120' }
    alert_rule_test:
      - { eval_time: 110m, alertname: DdbWrongAnswer }
      - { eval_time: 110m, alertname: DdbUnavailable }
      - { eval_time: 110m, alertname: DdbUnavailableSlowly }
      - { eval_time: 110m, alertname: DdbCanarySilent }
      - { eval_time: 110m, alertname: DdbTable }
      - { eval_time: 110m, alertname: DdbIndexGap }
      - { eval_time: 110m, alertname: DdbMapIncomplete }
      - { eval_time: 110m, alertname: DdbDiskFull }
      - { eval_time: 110m, alertname: DdbDiskLow }
      - { eval_time: 110m, alertname: DdbDiskHangs }
      - { eval_time: 110m, alertname: DdbNoLeader }
      - { eval_time: 110m, alertname: DdbNoControlPlane }
      - { eval_time: 110m, alertname: DdbArchiveFails }
      - { eval_time: 110m, alertname: DdbBackupFailed }
      - { eval_time: 110m, alertname: DdbStreamRecordsLost }
      - { eval_time: 110m, alertname: DdbItemsDamaged }
      - { eval_time: 110m, alertname: DdbNodeHistory }
      - { eval_time: 110m, alertname: DdbScrubFinding }
      - { eval_time: 110m, alertname: DdbProcessDown }
      - { eval_time: 110m, alertname: DdbClockFar }
      - { eval_time: 110m, alertname: DdbNodeSaturated }
      - { eval_time: 110m, alertname: DdbClocksApart }
      - { eval_time: 110m, alertname: DdbThinGroups }
      - { eval_time: 110m, alertname: DdbSlowDisk }
      - { eval_time: 110m, alertname: DdbElections }
      - { eval_time: 110m, alertname: DdbOverloaded }
      - { eval_time: 110m, alertname: DdbRouterFull }
      - { eval_time: 110m, alertname: DdbKeysStale }
      - { eval_time: 110m, alertname: DdbAuditLinesLost }

  - name: a damaged archive, and a check that only one host takes for overdue
    interval: 1m
    input_series:
      - { series: 'ddb_archive_damaged_objects{process="archive",instance="a"}', values: '3x60' }
      - { series: 'ddb_archive_unacknowledged_losses{process="archive",instance="a"}', values: '0x9 1x19 0x30' }
      - { series: 'ddb_archive_unacknowledged_losses{process="archive",instance="b"}', values: '0x10 1x18 0x30' }
      - { series: 'ddb_archive_verification_overdue{process="archive",instance="a",check="listing"}', values: '1x60' }
      - { series: 'ddb_archive_verification_overdue{process="archive",instance="b",check="listing"}', values: '0x29 1x30' }
      - { series: 'ddb_archive_verification_overdue{process="archive",instance="a",check="reading"}', values: '0x60' }
    promql_expr_test:
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing",alertname=~"DdbArchive.*"})', eval_time: 5m, exp_samples: [] }
      - expr: count by (alertname) (ALERTS{alertstate="firing",alertname=~"DdbArchive.*"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="DdbArchiveDamaged"}', value: 1 }
      - { expr: 'count by (alertname) (ALERTS{alertstate="firing",alertname=~"DdbArchive.*"})', eval_time: 40m, exp_samples: [] }
      - expr: count by (alertname, check) (ALERTS{alertstate="firing",alertname=~"DdbArchive.*"})
        eval_time: 50m
        exp_samples:
          - { labels: '{alertname="DdbArchiveUnverified",check="listing"}', value: 1 }

  - name: links and hosts
    interval: 1m
    input_series:
      - { series: 'ddb_net_link_fault_seconds{process="node-b",to="tls:c:7001",state="detour",via="tls:a:7001"}', values: '1x19 5+60x10 stale' }
      - { series: 'ddb_net_link_fault_seconds{process="node-c",to="tls:b:7001",state="detour",via="tls:a:7001"}', values: '_x20 5+60x10 stale' }
      - { series: 'ddb_net_link_fault_seconds{process="node-b",to="tls:d:7001",state="silent"}', values: '0+60x60' }
      - { series: 'up{job="ddb",instance="b:9470"}', values: '1x10 0x2 1x5 0x10 1x30' }
      - { series: 'up{job="other",instance="b:9100"}', values: '0x60' }
      - { series: 'ddb_net_link_degraded{process="node-b",to="tls:c:7001",fault="flapping"}', values: '1 stale _x18 1x20 stale' }
      - { series: 'ddb_net_link_loss_ratio{process="node-b",to="tls:c:7001"}', values: '0.1x3 stale _x15 0.1x20 stale' }
      - { series: 'ddb_hostd_stalled_seconds{instance="a:9470",process="hostd"}', values: '8x19 0+60x10 0x30' }
    alert_rule_test:
      - { eval_time: 12m, alertname: DdbLinkBroken }
      - { eval_time: 12m, alertname: DdbLinkLossy }
      - { eval_time: 12m, alertname: DdbHostDown }
      - { eval_time: 12m, alertname: DdbHostdStalled }
      - eval_time: 25m
        alertname: DdbLinkBroken
        exp_alerts:
          - exp_labels: { severity: page }
            exp_annotations:
              summary: "a link between two hosts is broken, so the cluster depends on a third that carries their traffic"
              action: "`ddb status` names the hosts.  Check routes and firewalls between them, and do not stop the third."
      - { eval_time: 6m, alertname: DdbLinkDegraded }
      - eval_time: 30m
        alertname: DdbLinkDegraded
        exp_alerts:
          - exp_labels: { severity: ticket, fault: flapping }
            exp_annotations:
              summary: "a link between two hosts flaps, is slow, or drops large packets"
              action: "`ddb status` names the hosts and the fault.  Check the network between them."
      - eval_time: 35m
        alertname: DdbLinkLossy
        exp_alerts:
          - exp_labels: { severity: ticket }
            exp_annotations:
              summary: "a link between two hosts loses packets, which makes requests slow"
              action: "`ddb status` names the hosts.  Check the network between them."
      - eval_time: 28m
        alertname: DdbHostDown
        exp_alerts:
          - exp_labels: { severity: ticket, job: ddb, instance: "b:9470" }
            exp_annotations:
              summary: "host b:9470 has given no metrics for five minutes"
              action: "`ddb status` on another host says whether it is down.  If not, `ddb doctor` says whether it has an address for metrics."
      - eval_time: 28m
        alertname: DdbHostdStalled
        exp_alerts:
          - exp_labels: { severity: ticket, instance: "a:9470", process: hostd }
            exp_annotations:
              summary: "ddb-hostd at a:9470 has not looked for changes of hosts for five minutes"
              action: "Restart ddb-hostd there.  `ddb status` shows whether that has helped."
      - { eval_time: 50m, alertname: DdbLinkBroken }
      - { eval_time: 50m, alertname: DdbLinkLossy }
      - { eval_time: 50m, alertname: DdbHostDown }
      - { eval_time: 50m, alertname: DdbHostdStalled }

  - name: a cluster in trouble
    interval: 1m
    input_series:
      - { series: 'ddb_canary_requests_total{process="canary-a",op="get",result="ok"}', values: '0+60x120' }
      - { series: 'ddb_canary_requests_total{process="canary-a",op="get",result="failed"}', values: '0+1x120' }
      - { series: 'ddb_canary_wrong_total{process="canary-a"}', values: '0x108 1x12' }
      - { series: 'ddb_canary_last_success_time_seconds{process="canary-a"}', values: '0+60x100 6000x20' }
      - { series: 'ddb_memds_complete{process="memds"}', values: '0x120' }
      - { series: 'ddb_node_index_gaps_total{process="node-a"}', values: '0x108 1x12' }
      - { series: 'ddb_node_disk_full{process="node-a"}', values: '1x120' }
      - { series: 'ddb_node_disk_full{process="node-a.2"}', values: '1x120' }
      - { series: 'ddb_node_disk_low{process="node-a"}', values: '1x120' }
      - { series: 'ddb_node_disk_low{process="node-a.2"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="disk"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="quorum"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="replicas"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="size"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="archive"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="backup"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="stream"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="damage"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="history"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="scrub"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin-1",kind="settings"}', values: '1x120' }
      - { series: 'ddb_autoadmin_active{process="autoadmin-1"}', values: '0x120' }
      - { series: 'ddb_autoadmin_active{process="autoadmin-2"}', values: '0x120' }
      - { series: 'ddb_up{process="archive"}', values: '0x120' }
      - { series: 'ddb_node_thin_groups{process="node-a"}', values: '2x120' }
      - { series: 'ddb_node_clock_far{process="node-a"}', values: '1x120' }
      - { series: 'ddb_node_clock_far{process="node-a.2"}', values: '1x120' }
      - { series: 'ddb_node_clock_spread_seconds{process="node-a"}', values: '3600x120' }
      - { series: 'ddb_node_elections_total{process="node-a"}', values: '0+5x120' }
      - { series: 'ddb_node_groups{process="node-a"}', values: '5x120' }
      - { series: 'ddb_log_sync_seconds_bucket{process="node-a",le="0.065535"}', values: '0x120' }
      - { series: 'ddb_log_sync_seconds_bucket{process="node-a",le="0.131071"}', values: '0+100x120' }
      - { series: 'ddb_log_sync_seconds_bucket{process="node-a",le="+Inf"}', values: '0+100x120' }
      - { series: 'ddb_node_apply_lag_seconds_bucket{process="node-a",le="8.388607"}', values: '0x120' }
      - { series: 'ddb_node_apply_lag_seconds_bucket{process="node-a",le="16.777215"}', values: '0+100x120' }
      - { series: 'ddb_node_apply_lag_seconds_bucket{process="node-a",le="+Inf"}', values: '0+100x120' }
      - { series: 'ddb_node_index_lag_seconds_bucket{process="node-a",le="8.388607"}', values: '0x120' }
      - { series: 'ddb_node_index_lag_seconds_bucket{process="node-a",le="16.777215"}', values: '0+100x120' }
      - { series: 'ddb_node_index_lag_seconds_bucket{process="node-a",le="+Inf"}', values: '0+100x120' }
      - { series: 'ddb_router_overloaded_total{process="router"}', values: '0+10x120' }
      - { series: 'ddb_router_full{process="router",of="connections"}', values: '0x100 1x20' }
      - { series: 'ddb_router_full{process="router",of="answers"}', values: '0x105 1 0 1 0 1 0x10' }
      - { series: 'ddb_router_full{process="router",of="requests"}', values: '0x120' }
      - { series: 'ddb_router_access_records{process="cut-off"}', values: '5x120' }
      - { series: 'ddb_router_access_age_seconds{process="cut-off"}', values: '1x100 60+60x19' }
      - { series: 'ddb_router_access_usable{process="cut-off"}', values: '1x120' }
      - { series: 'ddb_router_access_records{process="unloaded"}', values: '0x120' }
      - { series: 'ddb_router_access_usable{process="unloaded"}', values: '0x120' }
      - { series: 'ddb_router_audit_lost_total{process="router"}', values: '0x105 7x15' }
      - { series: 'ddb_table_requests_total{process="router",table="music",status="2xx"}', values: '0+6000x120' }
      - { series: 'ddb_table_requests_total{process="router",table="music",status="5xx"}', values: '0+60x120' }
      - { series: 'ddb_node_pressure_ratio{process="node-a"}', values: '0.97x120' }
      - { series: 'ddb_table_requests_total{process="router",table="books",status="2xx"}', values: '0+6000x120' }
      - { series: 'ddb_table_requests_total{process="router",table="books",status="5xx"}', values: '0x120' }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 110m
        exp_samples:
          - { labels: '{alertname="DdbWrongAnswer"}', value: 1 }
          - { labels: '{alertname="DdbUnavailable"}', value: 1 }
          - { labels: '{alertname="DdbUnavailableSlowly"}', value: 1 }
          - { labels: '{alertname="DdbCanarySilent"}', value: 1 }
          - { labels: '{alertname="DdbTable"}', value: 1 }
          - { labels: '{alertname="DdbIndexGap"}', value: 1 }
          - { labels: '{alertname="DdbIndexLag"}', value: 1 }
          - { labels: '{alertname="DdbMapIncomplete"}', value: 1 }
          - { labels: '{alertname="DdbDiskFull"}', value: 1 }
          - { labels: '{alertname="DdbDiskLow"}', value: 1 }
          - { labels: '{alertname="DdbDiskHangs"}', value: 1 }
          - { labels: '{alertname="DdbNoLeader"}', value: 1 }
          - { labels: '{alertname="DdbNoControlPlane"}', value: 1 }
          - { labels: '{alertname="DdbSettingsDrift"}', value: 1 }
          - { labels: '{alertname="DdbArchiveFails"}', value: 1 }
          - { labels: '{alertname="DdbBackupFailed"}', value: 1 }
          - { labels: '{alertname="DdbStreamRecordsLost"}', value: 1 }
          - { labels: '{alertname="DdbItemsDamaged"}', value: 1 }
          - { labels: '{alertname="DdbNodeHistory"}', value: 1 }
          - { labels: '{alertname="DdbScrubFinding"}', value: 1 }
          - { labels: '{alertname="DdbProcessDown"}', value: 1 }
          - { labels: '{alertname="DdbClockFar"}', value: 1 }
          - { labels: '{alertname="DdbClocksApart"}', value: 1 }
          - { labels: '{alertname="DdbFewReplicas"}', value: 1 }
          - { labels: '{alertname="DdbResizeBlocked"}', value: 1 }
          - { labels: '{alertname="DdbThinGroups"}', value: 1 }
          - { labels: '{alertname="DdbSlowDisk"}', value: 1 }
          - { labels: '{alertname="DdbApplyLag"}', value: 1 }
          - { labels: '{alertname="DdbNodeSaturated"}', value: 1 }
          - { labels: '{alertname="DdbElections"}', value: 1 }
          - { labels: '{alertname="DdbOverloaded"}', value: 1 }
          - { labels: '{alertname="DdbRouterFull"}', value: 2 }
          - { labels: '{alertname="DdbKeysStale"}', value: 2 }
          - { labels: '{alertname="DdbAuditLinesLost"}', value: 1 }

  - name: links that follow, a short fill, and a link that fails for a minute
    interval: 1m
    input_series:
      - { series: 'ddb_replication_lag_seconds{process="autoadmin",table="notes",from="eu-west-1"}', values: '0.3x120' }
      - { series: 'ddb_replication_failing{process="autoadmin",table="notes",from="eu-west-1"}', values: '0x108 1 0x11' }
      - { series: 'ddb_replication_lag_seconds{process="autoadmin",table="notes",from="ap-south-1"}', values: '0.3x100 60+60x19' }
      - { series: 'ddb_replication_failing{process="autoadmin",table="notes",from="ap-south-1"}', values: '0x120' }
      - { series: 'ddb_relay_active{process="relay"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin",kind="region"}', values: '0x108 1 0x11' }
    promql_expr_test:
      - expr: count by (alertname, from) (ALERTS{alertstate="firing",alertname=~"DdbRe.*|DdbNoRelay"})
        eval_time: 110m
        exp_samples: []

  - name: one peer is behind, and another is down
    interval: 1m
    input_series:
      - { series: 'ddb_replication_lag_seconds{process="autoadmin",table="notes",from="eu-west-1"}', values: '45x120' }
      - { series: 'ddb_replication_failing{process="autoadmin",table="notes",from="eu-west-1"}', values: '0x120' }
      - { series: 'ddb_replication_lag_seconds{process="autoadmin",table="notes",from="ap-south-1"}', values: '0+60x120' }
      - { series: 'ddb_replication_failing{process="autoadmin",table="notes",from="ap-south-1"}', values: '1x120' }
      - { series: 'ddb_replication_lag_seconds{process="autoadmin",table="books",from="ap-south-1"}', values: '0+60x120' }
      - { series: 'ddb_replication_failing{process="autoadmin",table="books",from="ap-south-1"}', values: '1x120' }
      - { series: 'ddb_relay_active{process="relay"}', values: '1x120' }
      - { series: 'ddb_autoadmin_troubles{process="autoadmin",kind="region"}', values: '1x120' }
    promql_expr_test:
      - expr: count by (alertname, from) (ALERTS{alertstate="firing",alertname=~"DdbRe.*|DdbNoRelay"})
        eval_time: 110m
        exp_samples:
          - { labels: '{alertname="DdbReplicationLag",from="eu-west-1"}', value: 1 }
          - { labels: '{alertname="DdbReplicationFails",from="ap-south-1"}', value: 1 }
          - { labels: '{alertname="DdbRegionTrouble"}', value: 1 }

  - name: one node has finished a rotation, one has not, and one has leftovers that are not encrypted
    interval: 1m
    input_series:
      - { series: 'ddb_encryption_key{process="node-a",key="02"}', values: '1x1500' }
      - { series: 'ddb_encryption_key{process="node-b",key="02"}', values: '1x1500' }
      - { series: 'ddb_encryption_key{process="node-c",key="02"}', values: '1x1500' }
      - { series: 'ddb_encrypted_bytes{process="node-a",key="02",kind="store"}', values: '9000x1500' }
      - { series: 'ddb_encrypted_bytes{process="node-a",key="01",kind="store"}', values: '9000x60' }
      - { series: 'ddb_encrypted_bytes{process="node-b",key="01",kind="store"}', values: '9000x1500' }
      - { series: 'ddb_encrypted_bytes{process="node-c",key="none",kind="leftovers"}', values: '9000x1500' }
    promql_expr_test:
      - expr: count by (process) (ALERTS{alertstate="firing",alertname="DdbEncryptionIncomplete"})
        eval_time: 1490m
        exp_samples:
          - { labels: '{process="node-b"}', value: 1 }
          - { labels: '{process="node-c"}', value: 1 }

  - name: the relay runs, but has no lease
    interval: 1m
    input_series:
      - { series: 'ddb_replication_failing{process="autoadmin",table="notes",from="eu-west-1"}', values: '1x120' }
      - { series: 'ddb_relay_active{process="relay"}', values: '0x120' }
    promql_expr_test:
      - expr: count by (alertname, from) (ALERTS{alertstate="firing",alertname=~"DdbRe.*|DdbNoRelay"})
        eval_time: 110m
        exp_samples:
          - { labels: '{alertname="DdbNoRelay"}', value: 1 }

  - name: no relay runs
    interval: 1m
    input_series:
      - { series: 'ddb_replication_failing{process="autoadmin",table="notes",from="eu-west-1"}', values: '1x120' }
    promql_expr_test:
      - expr: count by (alertname, from) (ALERTS{alertstate="firing",alertname=~"DdbRe.*|DdbNoRelay"})
        eval_time: 110m
        exp_samples:
          - { labels: '{alertname="DdbNoRelay"}', value: 1 }
