cases:
  - name: sends an order to the table unchanged
    input:
      - json: { id: 1, at: "2026-01-31T08:00:00Z", shop: Oslo, total: 19.9 }
    sinks:
      lake:
        - json: { id: 1, at: "2026-01-31T08:00:00Z", shop: Oslo, total: 19.9 }
