cases:
  - name: converts an order, and refuses a negative one
    input:
      - { json: { total: 10, currency: USD }, metadata: { customer: ada } }
      - { json: { total: -1, currency: USD } }
    lookups:
      customers:
        - { when: { metadata.customer: ada }, found: { city: London } }
    fetch:
      - { url: "https://rates.example.com/USD", json: { rate: 0.9 } }
    sinks:
      archive:
        - json: { euros: 9, city: London }
    dead_letters:
      - { stage: euros, reason: negative total }
