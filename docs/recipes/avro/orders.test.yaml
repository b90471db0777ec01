cases:
  - name: drops unpaid orders
    input:
      - json: { id: 1, total: 9.5 }
      - json: { id: 2, total: 0 }
    sinks:
      store:
        - json: { id: 1, total: 9.5 }
