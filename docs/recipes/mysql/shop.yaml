id: shop
enabled: true
stages:
  - id: read
    connector:
      mysql: { url: "${env:MYSQL_URL}", tables: ["*"], existing_rows: true }
  - id: copy
    connector:
      postgres:
        url: "${env:PG_URL}"
        mirror: true
        table: "public.{{table}}"
        replace_rows: true
        foreign_keys: at_switch
        lower_case: true
        tinyint1: boolean
        unsigned_bigint: bigint
        time_zone: UTC
        bytes_as_text: true
edges: [read -> copy]
