id: prices
enabled: true
stages:
  - { id: shop, source: shop }
  - { id: tax, function: { file: tax.ts } }
  - id: out
    connector: { file: { path: "${env:OUT_DIR:-.}/prices.jsonl" } }
edges: [shop -> tax -> out]
