cases:
  - name: adds the tax
    input:
      - json: { id: 1, net: 100 }
    sinks:
      store:
        - json: { id: 1, gross: 120 }
