# Rules for Prometheus 2.42 or later. Each says what to do. The scrape job of the routers must be named "conveyor".
# Sidecars need a job with another name.
# If one Prometheus watches several clusters, give their targets the label "cluster" or "namespace".
# The routers decide what a problem is. "for" is the patience before an alert, and "keep_firing_for"
# keeps a restart from sending the same alert again.
groups:
  - name: conveyor
    rules:
      # One series for each problem, however many routers and sidecars have it.
      - record: conveyor:problem
        expr: max by (job, cluster, namespace, kind, severity, pipeline, stage) (conveyor_problem)
      # The same for the problems of a cluster. If only one router has such a problem, its labels stay.
      - record: conveyor:cluster_problem
        expr: |-
          conveyor_problem{kind=~"no_leader|other_history"}
          and on (cluster, namespace, kind) count by (cluster, namespace, kind) (conveyor_problem) == 1
          or on (cluster, namespace, kind) conveyor:problem{kind=~"no_leader|other_history"}
      - alert: ConveyorRouterDown
        expr: |-
          (up{job="conveyor"} == 0 or on (cluster, namespace) conveyor:problem{kind="router_unreachable"})
          unless on (cluster, namespace) conveyor:problem{kind="no_leader"}
        for: 1m
        keep_firing_for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ with $labels.instance }}Router {{ . }}{{ else }}A router{{ end }} does not answer."
          action: Find it with "conveyor nodes". Read its last log line, which says why it stopped, and do what it says; then start it again.
      - alert: ConveyorNoLeader
        expr: conveyor:cluster_problem{kind="no_leader"}
        for: 30s
        keep_firing_for: 1m
        annotations:
          summary: "{{ with $labels.instance }}Router {{ . }}{{ else }}More than one router{{ end }} knows no leader, and so can store no offsets or edits."
          action: Start routers until a majority runs, and check that they reach each other on the port of --raft-addr. If the disks of a majority are lost, run "conveyor recover" on a router that still has its data.
      - alert: ConveyorOtherHistory
        expr: conveyor:cluster_problem{kind="other_history"}
        for: 30s
        keep_firing_for: 1m
        annotations:
          summary: "{{ with $labels.instance }}Router {{ . }}{{ else }}More than one router{{ end }} meets a router with another history, so two clusters may run the same pipelines."
          action: Run "conveyor problems", and do what it says.
      - alert: ConveyorStageStuck
        expr: max without (kind) (conveyor:problem{kind=~"stage_waiting|record_blocked|stage_hanging|dead_letters_full"})
        for: 2m
        keep_firing_for: 1m
        annotations:
          summary: Records wait at stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }}, and none gets through.
          action: Run "conveyor status {{ $labels.pipeline }}", and repair or start the service that it names.
      # One process can have the cause of a delay, and another its symptom.
      - alert: ConveyorStageSlow
        expr: |-
          conveyor:problem{kind="stage_slow"}
          unless on (cluster, namespace, pipeline) conveyor:problem{kind=~"stage_waiting|record_blocked|stage_hanging|dead_letters_full"}
        keep_firing_for: 1m
        annotations:
          summary: Over 5,000 records have waited at stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} for 10 minutes.
          action: Run "conveyor status {{ $labels.pipeline }}", which says why the stage is no faster, and what would help.
      - alert: ConveyorSourceBehind
        expr: |-
          conveyor:problem{kind="source_behind"}
          unless on (cluster, namespace, pipeline) conveyor:problem{kind=~"stage_waiting|record_blocked|stage_hanging|dead_letters_full|stage_slow|records_old"}
        for: 1m
        keep_firing_for: 1m
        annotations:
          summary: Source {{ $labels.stage }} of pipeline {{ $labels.pipeline }} is more than 10 minutes behind its server.
          action: Run "conveyor status {{ $labels.pipeline }}", and repair or speed up the stage that it names.
      - alert: ConveyorRecordsOld
        expr: |-
          conveyor:problem{kind="records_old"}
          unless on (cluster, namespace, pipeline) conveyor:problem{kind=~"stage_waiting|record_blocked|stage_hanging|dead_letters_full|stage_slow"}
        for: 1m
        keep_firing_for: 1m
        annotations:
          summary: A record at stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} arrived more than 5 minutes ago.
          action: Run "conveyor status {{ $labels.pipeline }}", and repair the last stage with old records.
      # The next two rules are goals for latency, which you can change.
      - alert: ConveyorServiceSlow
        expr: |-
          histogram_quantile(0.99, sum by (cluster, namespace, pipeline, stage, le) (rate(conveyor_stage_latency_seconds_bucket[5m]))) > 5
          unless on (cluster, namespace, pipeline) conveyor:problem{kind=~"stage_waiting|record_blocked|stage_hanging|dead_letters_full|stage_slow|records_old|source_behind"}
        for: 10m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: Calls of stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} take more than 5 s.
          action: Look at the load of its service, and run "conveyor status {{ $labels.pipeline }}".
      - alert: ConveyorRecordsLate
        expr: |-
          histogram_quantile(0.99, sum by (cluster, namespace, pipeline, le) (rate(conveyor_pipeline_latency_seconds_bucket[5m]))) > 10
          unless on (cluster, namespace, pipeline) conveyor:problem{kind=~"stage_waiting|record_blocked|stage_hanging|dead_letters_full|stage_slow|records_old|source_behind"}
          unless on (cluster, namespace, pipeline) ALERTS{alertname="ConveyorServiceSlow"}
        for: 10m
        keep_firing_for: 1m
        labels: { severity: warning }
        annotations:
          summary: Over 1 % of the records of pipeline {{ $labels.pipeline }} take more than 10 s from arrival to settlement.
          action: Run "conveyor status {{ $labels.pipeline }}", and speed up the stage that it names. If one call or a linger takes this long, raise the 10 s of this rule.
      - alert: ConveyorPullsFailing
        expr: conveyor:problem{kind="source_failing"}
        for: 2m
        keep_firing_for: 1m
        annotations:
          summary: Source {{ $labels.stage }} of pipeline {{ $labels.pipeline }} cannot be read.
          action: Run "conveyor problems {{ $labels.pipeline }}" to see the error, and repair the source.
      - alert: ConveyorSourceGap
        expr: conveyor:problem{kind="gap"}
        keep_firing_for: 1m
        annotations:
          summary: Source {{ $labels.stage }} of pipeline {{ $labels.pipeline }} has missed data that its server no longer has.
          action: Run "conveyor gaps" to see what is missing; then run "conveyor gaps accept {{ $labels.pipeline }}".
      - alert: ConveyorDeadLetters
        expr: conveyor:problem{kind="dead_letters"}
        keep_firing_for: 1m
        annotations:
          summary: Stage {{ $labels.stage }} of pipeline {{ $labels.pipeline }} could not process some records.
          action: Run "conveyor letters" to see the errors; once the cause is gone, run "conveyor letters replay --stage {{ $labels.stage }}".
      - alert: ConveyorDeadLettersExpire
        expr: conveyor:problem{kind="dead_letters_expiring"}
        keep_firing_for: 1m
        annotations:
          summary: Dead letters of pipeline {{ $labels.pipeline }} will soon be deleted because of their age.
          action: Run "conveyor letters --pipeline {{ $labels.pipeline }}" to see when; replay or discard them before that.
      - alert: ConveyorRecordsRejected
        expr: conveyor_problem{kind="records_rejected"}
        keep_firing_for: 1m
        annotations:
          summary: Router {{ $labels.instance }} has rejected records for 10 minutes.
          action: Read the reason in the log of the source; mostly no enabled pipeline takes its records.
      - alert: ConveyorRecordsNeverTaken
        expr: conveyor_problem{kind="records_never_taken"}
        keep_firing_for: 1m
        annotations:
          summary: A source sends records to router {{ $labels.instance }} that are malformed or too large. They are lost to the pipeline.
          action: Find the source in the log of the router, and correct what it sends.
      - alert: ConveyorRouterOverloaded
        expr: conveyor_problem{kind="overloaded"}
        keep_firing_for: 1m
        annotations:
          summary: Router {{ $labels.instance }} has more to do than it can.
          action: Send some of the sources to another router, or give this one a faster processor.
      - alert: ConveyorCallsWithoutRole
        expr: conveyor_problem{kind="calls_without_role"}
        keep_firing_for: 1m
        annotations:
          summary: Clients have called router {{ $labels.instance }} without the role that they need for 10 minutes.
          action: Find the client in the log of the router, and give it a token with that role.
      - alert: ConveyorCertificateExpires
        expr: conveyor_problem{kind="certificate"}
        keep_firing_for: 1m
        annotations:
          summary: The {{ $labels.use }} certificate of {{ $labels.instance }} expires within two weeks.
          action: Run "conveyor access renew" and copy the new files, or replace your own files. If the chart has made the certificate, run "helm upgrade".
      # Every kind without a rule above, also those of later versions.
      - alert: ConveyorProblem
        expr: conveyor:problem{kind!~"router_unreachable|no_leader|other_history|stage_waiting|record_blocked|stage_hanging|dead_letters_full|stage_slow|source_behind|records_old|source_failing|gap|dead_letters|dead_letters_expiring|records_rejected|records_never_taken|overloaded|calls_without_role|certificate"}
        for: 1m
        keep_firing_for: 1m
        annotations:
          summary: The problem {{ $labels.kind }} is open{{ with $labels.stage }} at stage {{ . }}{{ end }}{{ with $labels.pipeline }} in pipeline {{ . }}{{ end }}.
          action: Run "conveyor problems{{ with $labels.pipeline }} {{ . }}{{ end }}", and do what it says.
