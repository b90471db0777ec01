cases:
  - name: alerts from two errors on
    input:
      - json: { errors: 1 }
      - json: { errors: 2 }
    sinks:
      store:
        - json.errors: 1
        - json.errors: 2
      alert:
        - json.errors: 2
