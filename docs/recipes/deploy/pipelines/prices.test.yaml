cases:
  - name: adds the tax
    input:
      - json: { net: 100 }
    sinks:
      out:
        - json: { gross: 125 }
