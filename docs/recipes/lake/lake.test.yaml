cases:
  - name: stores an order unchanged
    input:
      - json: { id: 1, cents: 950, at: "2026-01-31T08:00:00Z" }
    sinks:
      store:
        - json: { id: 1, cents: 950, at: "2026-01-31T08:00:00Z" }
