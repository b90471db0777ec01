/** What the start of a router returns. */

/** Addresses of a started router. */
export interface RouterAddresses {
  /** For sources, services and operators. */
  readonly grpc: string;
  /** For the other nodes; undefined if the node is alone. */
  readonly raft: string | undefined;
  /** For metrics and health checks; undefined if switched off. */
  readonly http: string | undefined;
}
