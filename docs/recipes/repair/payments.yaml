id: payments
enabled: true
buffer: { disk: { keep: 7d } }
stages:
  - id: hooks
    connector: { http: { listen: "127.0.0.1:8080" } }
  - id: convert
    function: |
      export default ({ json }) => ({
        json: { id: json.id, status: json.status, euros: json.cents / 100 },
      });
  - id: store
    connector:
      sqlite:
        path: shop.db
        table: payments
        create: true
        key: [id]
        on_conflict: update
  - { id: alert, connector: { file: { path: alerts.jsonl } } }
edges:
  - hooks -> convert -> store
  - from_stage: convert
    to_stage: alert
    condition: { expression: 'record.json.status == "failed"' }
