/**
 * The secret with which a router without tokens proves that it is a member. Routers need no file of each other for it.
 *
 * Router 2 makes the secret `router_7f3a…` at its start. Router 1 dials the Raft address that the log has for router 2,
 * and the answer carries the digest of that secret. Later, router 2 calls `Propose` with the secret as its bearer token,
 * and router 1 compares the digests. Another user can get the digest too, but not the secret.
 */
const prefix = "router_";

export function newRouterSecret(): string {
  return prefix + crypto.randomUUID();
}

export function isRouterSecret(token: string): boolean {
  return token.startsWith(prefix);
}
