id: iceberg
enabled: true
stages:
  - { id: read, connector: { file: { path: orders.jsonl } } }
  - id: lake
    sink: { url: "http://127.0.0.1:50062" }
    batch: { max_records: 50000, max_bytes: 16000000, linger: 30s }
    retry: { attempt_timeout: 5m }
    parallelism: 1
    on_error: dead_letter
edges: [read -> lake]
