cases:
  - name: keeps the first row of each order
    input: orders-monday.csv
    sinks:
      write:
        - json.id: 1
        - json.id: 2
