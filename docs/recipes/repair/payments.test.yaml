cases:
  - name: stores euros, and alerts only for a failed payment
    input:
      - json: { id: 1, status: paid, cents: 1200 }
      - json: { id: 2, status: failed, cents: 500 }
    sinks:
      store:
        - json: { id: 1, status: paid, euros: 12 }
        - json: { id: 2, status: failed, euros: 5 }
      alert:
        - json: { id: 2, status: failed, euros: 5 }
