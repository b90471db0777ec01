id: customers
stages:
  - id: orders
    connector: { file: { path: orders.csv, types: auto } }
  - id: customer
    connector:
      postgres:
        url: "${env:PG_URL}"
        query: select name, zip from customers where id = $1
    lookup:
      key_fields: [json.customer]
      output_prefix: "customer."
      on_miss: pass_through
      cache_ttl: 1m
      cache_entries: 10000
  - id: store
    connector:
      sqlite:
        path: orders.db
        table: orders
        create: true
        columns:
          id: json.id
          name: metadata.customer.name
          zip: metadata.customer.zip
edges: [orders -> customer -> store]
