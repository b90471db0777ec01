cases:
  - name: passes a call to the totals unchanged
    input:
      - json: { id: 1, at: "2026-01-31T08:00:00Z", customer: ada, cost: 4.1 }
    sinks:
      totals:
        - json: { id: 1, at: "2026-01-31T08:00:00Z", customer: ada, cost: 4.1 }
