cases:
  - name: stores a ticket
    input:
      - json: { id: 1 }
    sinks:
      table:
        - json: { id: 1 }
