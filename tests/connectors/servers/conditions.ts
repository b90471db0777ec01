/** The conditions of users' servers. Each is one option of a server's `start`, and they combine. */
export interface Conditions {
  /** Puts the server at this distance from the pipeline. Its `link` then counts round trips, also with 0. */
  readonly roundTripMs?: number;
  /** PostgreSQL and MySQL: if false, the user is "owner", with the rights that a provider gives. */
  readonly superuser?: boolean;
  /** PostgreSQL: puts PgBouncer in transaction mode before the server. The test imports `pgbouncer.ts`. */
  readonly pgbouncer?: { readonly poolSize: number };
  /** Kafka: the size of the cluster. Each broker has a replica of each topic. */
  readonly brokers?: 1 | 3;
}
