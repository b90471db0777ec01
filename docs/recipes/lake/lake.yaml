id: lake
enabled: true
stages:
  - id: shop
    connector:
      kafka: { brokers: ["kafka.example.com:9092"], topic: orders }
  - id: store
    connector:
      s3:
        endpoint: https://minio.example.com
        access_key_id: ${env:S3_KEY_ID}
        secret_access_key: ${env:S3_SECRET}
        bucket: lake
        prefix: orders/
        format: parquet
        partition_by: [date(json.at)]
        merge: { after: 15m }
edges: [shop -> store]
