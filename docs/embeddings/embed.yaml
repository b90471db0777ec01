id: embed
stages:
  - { id: read, connector: { file: { path: movies.json } } }
  - id: model
    transform: { url: "http://127.0.0.1:50061" }
  - { id: save, connector: { file: { path: vectors.jsonl } } }
edges: [read -> model -> save]
