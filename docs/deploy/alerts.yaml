# Rules for Prometheus. Each says what to do. The name of the scrape job must be "conveyor".
groups:
  - name: conveyor
    rules:
      - alert: ConveyorRouterDown
        expr: up{job="conveyor"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Router {{ $labels.instance }} does not answer.
          action: Read its last log line, which says why it stopped, and do what it says; then start it again.
      - alert: ConveyorNoLeader
        expr: conveyor_leader_known == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: Router {{ $labels.instance }} knows no leader, so it takes no records.
          action: Start routers until a majority runs, and check that they reach each other on the port of --raft-addr. If the disks of a majority are lost, run "conveyor recover" on a router that still has its data.
      - alert: ConveyorOtherHistory
        expr: max_over_time(conveyor_other_history[5m]) > 0
        labels: { severity: critical }
        annotations:
          summary: Router {{ $labels.instance }} meets a router with another history, so two clusters may run the same pipelines.
          action: Run "conveyor nodes" for this router, or read its log, and do what the alert there says.
      - alert: ConveyorStageStuck
        expr: conveyor_stage_waiting_records > 0 and rate(conveyor_stage_records_total[5m]) == 0 unless conveyor_stage_held_back == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Records wait at stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }}, and none gets through.
          action: Run "conveyor status {{ $labels.pipeline }}", and repair or start the service that it names.
      - alert: ConveyorStageSlow
        expr: min_over_time(conveyor_stage_waiting_records[10m]) > 5000 unless max_over_time(conveyor_stage_held_back[10m]) > max_over_time(conveyor_stage_limiting[10m])
        labels: { severity: warning }
        annotations:
          summary: Over 5,000 records have waited at stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} for 10 minutes.
          action: Run "conveyor status {{ $labels.pipeline }}", which says why the stage is no faster, and what would help.
      - alert: ConveyorSourceBehind
        expr: max by (pipeline, stage) (conveyor_source_lag_seconds) > 600
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Source {{ $labels.stage }} of pipeline {{ $labels.pipeline }} is more than 10 minutes behind its server.
          action: Run "conveyor status {{ $labels.pipeline }}", and repair or speed up the stage that it names.
      - alert: ConveyorRecordsOld
        expr: max by (pipeline, stage) (conveyor_stage_oldest_record_seconds) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A record at stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} arrived more than 5 minutes ago.
          action: Run "conveyor status {{ $labels.pipeline }}", and repair the last stage with old records.
      - alert: ConveyorRecordsLate
        expr: histogram_quantile(0.99, sum by (pipeline, le) (rate(conveyor_pipeline_latency_seconds_bucket[5m]))) > 10
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Over 1 % of the records of pipeline {{ $labels.pipeline }} take more than 10 s from arrival to settlement.
          action: Run "conveyor status {{ $labels.pipeline }}", and speed up the stage that it names. If one call or a linger takes this long, raise the 10 s of this rule.
      - alert: ConveyorServiceSlow
        expr: histogram_quantile(0.99, sum by (pipeline, stage, le) (rate(conveyor_stage_latency_seconds_bucket[5m]))) > 5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Calls of stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} take more than 5 s.
          action: Look at the load of its service, and run "conveyor status {{ $labels.pipeline }}".
      - alert: ConveyorPullsFailing
        expr: conveyor_pulls_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Router {{ $labels.instance }} cannot pull from {{ $value }} sources or partitions.
          action: Look for "Pull from source failed" in its log, and repair the source that it names.
      - alert: ConveyorSourceGap
        expr: max by (pipeline, stage) (conveyor_source_gaps) > 0
        labels: { severity: critical }
        annotations:
          summary: Source {{ $labels.stage }} of pipeline {{ $labels.pipeline }} has missed data that its server no longer has.
          action: Run "conveyor gaps" to see what is missing; then run "conveyor gaps accept {{ $labels.pipeline }}".
      - alert: ConveyorDeadLetters
        expr: increase(conveyor_stage_dead_letters_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: Stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} could not process some records.
          action: Run "conveyor letters" to see the errors; once the cause is gone, run "conveyor letters replay --stage {{ $labels.stage }}".
      - alert: ConveyorDeadLettersExpire
        expr: conveyor_dead_letters_expiring > 0
        labels: { severity: warning }
        annotations:
          summary: Dead letters of pipeline {{ $labels.pipeline }} will soon be deleted because of their age.
          action: Run "conveyor letters --pipeline {{ $labels.pipeline }}" to see when; replay or discard them before that.
      - alert: ConveyorRecordsRejected
        expr: increase(conveyor_records_rejected_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Router {{ $labels.instance }} has rejected records for 10 minutes.
          action: Read the reason in the log of the source; mostly no enabled pipeline takes its records.
      - alert: ConveyorRecordsNeverTaken
        expr: increase(conveyor_records_never_taken_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A source sends records to router {{ $labels.instance }} that are malformed or too large. They are lost to the pipeline.
          action: Find the source in the log of the router, and correct what it sends.
      - alert: ConveyorConditionFails
        expr: increase(conveyor_stage_condition_failures_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A condition behind stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} fails on records, and counts as false.
          action: Correct the condition, so that it allows for records without the fields that it reads.
      - alert: ConveyorRouterOverloaded
        expr: conveyor_event_loop_lag_seconds > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Router {{ $labels.instance }} has more to do than it can.
          action: Send some of the sources to another router, or give this one a faster processor.
      - alert: ConveyorCallsWithoutRole
        expr: increase(conveyor_calls_without_role_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Clients have called router {{ $labels.instance }} without the role that they need for 10 minutes.
          action: Find the client in the log of the router, and give it a token with that role.
      - alert: ConveyorCertificateExpires
        expr: conveyor_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} expires within two weeks.
          action: Replace its files. The router reads them without a restart.
