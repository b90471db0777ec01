cases:
  - name: drops free orders, and writes emails in lower case
    input: orders.csv
    sinks:
      store:
        - json.email: ada@example.com
        - json.email: eve@example.com
  - name: refuses an order without an email
    input:
      - json: { id: 4, total: 1 }
    dead_letters:
      - { stage: clean, reason: no email }
