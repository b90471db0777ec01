id: alerts
enabled: true
stages:
  - id: over
    connector:
      sqlite:
        path: usage.db
        query: |
          select window_start, customer from usage
          where cost >= 10 and unixepoch(window_start) <= unixepoch()
        cursor: window_start
        key: [window_start, customer]
        overlap: 7d
  - { id: alert, connector: { file: { path: alerts.jsonl } } }
edges: [over -> alert]
