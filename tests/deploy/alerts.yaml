# Run with: promtool test rules tests/deploy/alerts.yaml
rule_files: [../../docs/deploy/alerts.yaml]
evaluation_interval: 30s
tests:
  - name: A healthy router causes no alert
    interval: 30s
    input_series:
      - series: up{job="conveyor", instance="a"}
        values: 1x60
      - series: conveyor_leader_known{instance="a"}
        values: 1x60
      - series: conveyor_other_history{instance="a"}
        values: 0x60
      - series: conveyor_event_loop_lag_seconds{instance="a"}
        values: 0.02x60
      - series: conveyor_pulls_failing{instance="a"}
        values: 0x60
      - series: conveyor_records_rejected_total{instance="a"}
        values: 7x60
      - series: conveyor_records_never_taken_total{instance="a"}
        values: 7x60
      - series: conveyor_stage_waiting_records{pipeline="p", stage="s"}
        values: 400x60
      - series: conveyor_stage_records_total{pipeline="p", stage="s"}
        values: 0+3000x60
      - series: conveyor_stage_dead_letters_total{pipeline="p", stage="s"}
        values: 7x60
      - series: conveyor_stage_condition_failures_total{pipeline="p", stage="s"}
        values: 7x60
      - series: conveyor_pipeline_latency_seconds_bucket{pipeline="p", stage="in", le="1"}
        values: 0+999x60
      - series: conveyor_pipeline_latency_seconds_bucket{pipeline="p", stage="in", le="25"}
        values: 0+1000x60
      - series: conveyor_pipeline_latency_seconds_bucket{pipeline="p", stage="in", le="+Inf"}
        values: 0+1000x60
      - series: conveyor_stage_latency_seconds_bucket{pipeline="p", stage="s", le="1"}
        values: 0+999x60
      - series: conveyor_stage_latency_seconds_bucket{pipeline="p", stage="s", le="25"}
        values: 0+1000x60
      - series: conveyor_stage_latency_seconds_bucket{pipeline="p", stage="s", le="+Inf"}
        values: 0+1000x60
    promql_expr_test:
      - expr: count(ALERTS) or vector(0)
        eval_time: 30m
        exp_samples: [{ labels: "{}", value: 0 }]

  - name: Each fault causes its alert, and no other
    interval: 30s
    input_series:
      - series: up{job="conveyor", instance="down"}
        values: 0x60
      - series: conveyor_leader_known{instance="alone"}
        values: 0x60
      - series: conveyor_other_history{instance="split"}
        values: 0x55 1 0x4
      - series: conveyor_event_loop_lag_seconds{instance="busy"}
        values: 0.3x60
      - series: conveyor_pulls_failing{instance="a"}
        values: 2x60
      - series: conveyor_source_gaps{instance="a", pipeline="p", stage="in"}
        values: 1x60
      - series: conveyor_records_rejected_total{instance="a"}
        values: 0+5x60
      - series: conveyor_records_never_taken_total{instance="a"}
        values: 0+1x60
      - series: conveyor_stage_waiting_records{pipeline="p", stage="stuck"}
        values: 10x60
      - series: conveyor_stage_records_total{pipeline="p", stage="stuck"}
        values: 900x60
      - series: conveyor_stage_waiting_records{pipeline="p", stage="slow"}
        values: 9000x60
      - series: conveyor_stage_records_total{pipeline="p", stage="slow"}
        values: 0+10x60
      - series: conveyor_dead_letters_expiring{instance="a", pipeline="p"}
        values: 3x60
      - series: conveyor_stage_dead_letters_total{pipeline="p", stage="bad"}
        values: 0+1x60
      - series: conveyor_stage_condition_failures_total{pipeline="p", stage="bad"}
        values: 0+1x60
      - series: conveyor_pipeline_latency_seconds_bucket{pipeline="p", stage="in", le="1"}
        values: 0+900x60
      - series: conveyor_pipeline_latency_seconds_bucket{pipeline="p", stage="in", le="25"}
        values: 0+1000x60
      - series: conveyor_pipeline_latency_seconds_bucket{pipeline="p", stage="in", le="+Inf"}
        values: 0+1000x60
      - series: conveyor_stage_latency_seconds_bucket{pipeline="p", stage="slow", le="1"}
        values: 0+900x60
      - series: conveyor_stage_latency_seconds_bucket{pipeline="p", stage="slow", le="25"}
        values: 0+1000x60
      - series: conveyor_stage_latency_seconds_bucket{pipeline="p", stage="slow", le="+Inf"}
        values: 0+1000x60
    promql_expr_test:
      - expr: count by (alertname, instance, stage) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="ConveyorRecordsLate"}', value: 1 }
          - {
              labels: '{alertname="ConveyorOtherHistory", instance="split"}',
              value: 1,
            }
          - { labels: '{alertname="ConveyorSourceGap", stage="in"}', value: 1 }
          - {
              labels: '{alertname="ConveyorServiceSlow", stage="slow"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorRouterDown", instance="down"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorNoLeader", instance="alone"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorRouterOverloaded", instance="busy"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorPullsFailing", instance="a"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorRecordsRejected", instance="a"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorRecordsNeverTaken", instance="a"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorStageStuck", stage="stuck"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorStageSlow", stage="slow"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorDeadLetters", stage="bad"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorDeadLettersExpire", instance="a"}',
              value: 1,
            }
          - {
              labels: '{alertname="ConveyorConditionFails", stage="bad"}',
              value: 1,
            }

  - name: A leader that is away for less than an alert, and a burst of rejects
    interval: 30s
    input_series:
      - series: conveyor_leader_known{instance="a"}
        values: 1x10 0 1x49
      - series: conveyor_records_rejected_total{instance="a"}
        values: 0x10 500x50
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[30m]) or vector(0)
        eval_time: 30m
        exp_samples: [{ labels: "{}", value: 0 }]

  - name: Certificates with 13 and with 15 days left
    interval: 30s
    input_series:
      - series: conveyor_certificate_expiry_timestamp_seconds{use="server"}
        values: 1123200x10
      - series: conveyor_certificate_expiry_timestamp_seconds{use="ca"}
        values: 1296000x10
    promql_expr_test:
      - expr: count by (use) (ALERTS{alertname="ConveyorCertificateExpires"})
        eval_time: 5m
        exp_samples: [{ labels: '{use="server"}', value: 1 }]

  - name: A client that keeps calling without its role, and a single wrong call
    interval: 30s
    input_series:
      - series: conveyor_calls_without_role_total{instance="a"}
        values: 0+1x40
      - series: conveyor_calls_without_role_total{instance="b"}
        values: 0x35 1x4
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="ConveyorCallsWithoutRole", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{instance="a"}', value: 1 }]

  - name: A source that falls behind on one router, and a large lag that stays young
    interval: 30s
    input_series:
      - series: conveyor_source_lag_seconds{instance="a", pipeline="p", stage="behind"}
        values: 0+30x40
      - series: conveyor_source_lag_seconds{instance="b", pipeline="p", stage="behind"}
        values: 0x40
      - series: conveyor_source_lag_seconds{instance="a", pipeline="p", stage="busy"}
        values: 20x40
      - series: conveyor_stage_oldest_record_seconds{instance="a", pipeline="p", stage="stuck"}
        values: 0+30x40
      - series: conveyor_stage_oldest_record_seconds{instance="a", pipeline="p", stage="busy"}
        values: 4x40
    promql_expr_test:
      - expr: count by (alertname, stage) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="ConveyorSourceBehind", stage="behind"}'
            value: 1
          - labels: '{alertname="ConveyorRecordsOld", stage="stuck"}'
            value: 1

  - name: A backlog at a healthy model warns of old records, and calls only that stage slow
    interval: 30s
    input_series:
      - series: conveyor_stage_waiting_records{pipeline="p", stage="before"}
        values: 9000x60
      - series: conveyor_stage_records_total{pipeline="p", stage="before"}
        values: 900x60
      - series: conveyor_stage_oldest_record_seconds{pipeline="p", stage="before"}
        values: 900x60
      - series: conveyor_stage_held_back{pipeline="p", stage="before"}
        values: 1x60
      - series: conveyor_stage_limiting{pipeline="p", stage="before"}
        values: 0x60
      - series: conveyor_stage_waiting_records{pipeline="p", stage="model"}
        values: 9000x60
      - series: conveyor_stage_records_total{pipeline="p", stage="model"}
        values: 0+10x60
      - series: conveyor_stage_oldest_record_seconds{pipeline="p", stage="model"}
        values: 900x60
      - series: conveyor_stage_held_back{pipeline="p", stage="model"}
        values: 0x60
      - series: conveyor_stage_limiting{pipeline="p", stage="model"}
        values: 1x60
    promql_expr_test:
      - expr: count by (alertname, stage) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - labels: '{alertname="ConveyorStageSlow", stage="model"}'
            value: 1
          - labels: '{alertname="ConveyorRecordsOld", stage="before"}'
            value: 1
          - labels: '{alertname="ConveyorRecordsOld", stage="model"}'
            value: 1
