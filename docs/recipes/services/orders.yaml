id: orders
enabled: true
stages:
  - { id: shop, source: shop }
  - { id: catalog, lookup: catalog }
  - { id: price, transform: price }
  - { id: mail, sink: mail }
edges: [shop -> catalog -> price -> mail]
