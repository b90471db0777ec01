cases:
  - name: stores a payment unchanged
    input:
      - json: { id: 1, cents: 950 }
    sinks:
      store:
        - json: { id: 1, cents: 950 }
