cases:
  - name: adds the name of a known customer
    input: orders.jsonl
    fetch:
      - { url: "https://api.example.com/customers/7", json: { name: Ann } }
      - { url: "https://api.example.com/customers/8", status: 404 }
    sinks:
      out:
        - json.name: Ann
        - json: { id: 2, customer_id: 8 }
