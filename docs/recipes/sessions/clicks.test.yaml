cases:
  - name: stores a click unchanged
    input:
      - json: { id: 1, visitor: ada }
    sinks:
      store:
        - json: { id: 1, visitor: ada }
