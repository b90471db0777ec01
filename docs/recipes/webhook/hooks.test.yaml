cases:
  - name: stores an event unchanged
    input:
      - json: { id: 1, type: paid }
    sinks:
      store:
        - json: { id: 1, type: paid }
