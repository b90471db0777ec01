id: orders
stages:
  - { id: in, connector: { file: { path: orders.jsonl } } }
  - { id: check, function: { file: order.ts } }
  - { id: out, connector: { file: { path: valid.jsonl } } }
edges: [in -> check -> out]
