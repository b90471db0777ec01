cases:
  - name: copies a row unchanged
    input:
      - json: { id: 1, total: 9.5 }
    sinks:
      copy:
        - json: { id: 1, total: 9.5 }
