# An example rule for Prometheus. A router cannot tell a broken sender from a quiet one, but you know your sender.
# Set the pipeline, its source stage, and the longest usual pause in "for".
groups:
  - name: conveyor-senders
    rules:
      - record: conveyor:hook_records
        expr: conveyor_stage_records_total{pipeline="hooks", stage="in"}
      - alert: ConveyorSourceSilent
        # The second part sees the first record after a router's start.
        expr: |-
          absent(
            increase(conveyor:hook_records[5m]) > 0
            or (conveyor:hook_records > 0 unless conveyor:hook_records offset 5m)
          )
        for: 6h
        labels: { severity: warning, pipeline: hooks, stage: in }
        annotations:
          summary: Source {{ $labels.stage }} of pipeline {{ $labels.pipeline }} has got no record for a long time.
          action: Look at the sender's list of deliveries, and check that its address still leads to the routers.
