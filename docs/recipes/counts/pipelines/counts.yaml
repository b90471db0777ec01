id: counts
enabled: true
stages:
  - id: count
    connector:
      postgres:
        url: "${env:DATABASE_URL}"
        query: |
          select minute, count(*) as requests, count(*) filter (where status >= 500) as errors
          from requests where minute < now() - interval '1 minute' group by minute
        cursor: minute
        key: [minute]
        overlap: 1h
        every: 10s
  - id: store
    connector:
      postgres:
        url: "${env:DATABASE_URL}"
        table: counts
        create: true
        key: [minute]
        on_conflict: update
  - id: alert
    connector: { http: { url: "https://alerts.example.com" } }
    on_error: dead_letter
edges:
  - count -> store
  - from_stage: count
    to_stage: alert
    condition: { expression: "record.json.errors >= 2" }
