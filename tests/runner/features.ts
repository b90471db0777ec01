/** What the README names, and the job that runs it from end to end. Each gate has these jobs. */
export const jobOfFeature: Readonly<Record<string, string>> = {
  "the demo": "connectors/recipes/recipes+readme",
  "the installed package": "integration/npm_package",
  "the first pipeline, a function, serve and push":
    "connectors/recipes/recipes+readme",
  "the library": "integration/library",
  "the sidecar": "integration/sidecar",
  "services in another language": "integration/languages/python",
  "the dashboard": "connectors/hosting/dashboard",
  "peek": "integration/peek",
  "init": "lib/command/init/init",

  "copy with servers": "connectors/loads/copy",
  "workbooks": "connectors/formats/workbooks",
  "Parquet": "connectors/formats/parquet",
  "Kafka": "connectors/pipelines/kafka_postgres",
  "S3": "connectors/s3/s3",
  "webhooks": "connectors/http/http",

  "a mirror of PostgreSQL": "connectors/mirror/manual",
  "its migrations": "connectors/mirror/postgres_migrations",
  "its whole transactions": "connectors/mirror/whole_transactions",
  "its failover": "connectors/mirror/failover",
  "verify": "connectors/mirror/verify",
  "a mirror of MySQL": "connectors/mysql/mirror",
  "its cascades": "connectors/mysql/cascades+random",
  "cutover from PostgreSQL": "connectors/cutover/manual",
  "cutover from MySQL": "connectors/cutover/mysql",

  "no loss, whichever process dies": "integration/flow_kills",
  "order": "integration/order",
  "exactly once": "integration/exactly_once",
  "a bad record is set aside": "integration/dead_letters",
  "Raft under kills": "integration/raft_process",
  "three routers survive the loss of one": "integration/router_cluster",
};
