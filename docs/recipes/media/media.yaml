id: media
stages:
  - { id: paths, connector: { file: { path: paths.txt, format: text } } }
  - id: model
    transform: { url: "http://127.0.0.1:50061" }
    on_error: dead_letter
  - { id: save, connector: { file: { path: results.jsonl } } }
edges: [paths -> model -> save]
