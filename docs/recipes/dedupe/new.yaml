id: new-orders
stages:
  - { id: read, connector: { file: { path: "orders-*.csv", types: auto } } }
  - { id: new, dedupe: { key: json.id, within: 7d } }
  - { id: write, connector: { file: { path: new.jsonl } } }
edges: [read -> new -> write]
