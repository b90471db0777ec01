cases:
  - name: adds the name of a known customer
    input: orders.csv
    lookups:
      customer:
        - { when: { json.customer: 7 }, found: { name: Ann } }
    sinks:
      store:
        - metadata.customer.name: Ann
        - json.id: 2
