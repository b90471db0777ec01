id: usage
enabled: true
stages:
  - { id: api, source: api }
  - id: totals
    connector:
      sqlite:
        path: usage.db
        table: usage
        create: true
        aggregate:
          window: { size: 1d, time: json.at }
          by: { customer: json.customer }
          values: { calls: count, cost: sum(json.cost) }
          id: json.id
edges: [api -> totals]
