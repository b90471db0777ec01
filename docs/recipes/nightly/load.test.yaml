cases:
  - name: sends each row to both tables
    input: inbox/monday.csv
    sinks:
      local:
        - json.id: "007"
        - json.id: "008"
      shared:
        - json.id: "007"
        - json.id: "008"
