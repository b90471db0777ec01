id: weather
enabled: true
stages:
  - { id: days, source: { url: "http://127.0.0.1:50060" } }
  - { id: wet, transform: { url: "http://127.0.0.1:50061" } }
  - id: advice
    lookup: { url: "http://127.0.0.1:50062", key_fields: [weather] }
  - id: save
    sink: { url: "http://127.0.0.1:50063" }
    replaces_by: nothing # it only appends
edges: [days -> wet -> advice -> save]
