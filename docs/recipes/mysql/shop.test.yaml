cases:
  - name: passes a change on
    input:
      - json: { op: insert, table: shop.users, after: { id: 1 } }
    sinks:
      copy:
        - json: { op: insert, table: shop.users, after: { id: 1 } }
