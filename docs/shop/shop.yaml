id: shop
enabled: true
stages:
  - { id: orders, source: orders }
  - { id: price, transform: price }
  - { id: store, sink: store }
edges: [orders -> price -> store]
