cases:
  - name: stores the line of a pod
    input:
      - json: { pod: web-1, message: ready }
    source: pods
    sinks:
      store:
        - json.pod: web-1
