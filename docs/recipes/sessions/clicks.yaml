id: clicks
enabled: true
stages:
  - { id: site, source: site }
  - id: store
    connector:
      sqlite:
        path: site.db
        table: clicks
        create: true
        key: [id]
        on_conflict: nothing
edges: [site -> store]
