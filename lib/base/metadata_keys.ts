/** Names of the gRPC metadata that routers and their clients exchange. */

/**
 * Trailer with the id and address of the leader, such as `2 http://host:port`. Sent if only the
 * leader can handle the call.
 */
export const leaderKey = "conveyor-leader";

/**
 * Trailer of a call that was refused because the cluster has had no leader for longer than an
 * election takes.
 */
export const leaderlessKey = "conveyor-leaderless";

/**
 * Header of a write: 16 random bytes from the caller. If the caller repeats the call with the same
 * bytes, it is carried out once and gets the same answer.
 */
export const requestIdKey = "conveyor-request-id-bin";

/** Trailer of a call that names something beyond the limits of its token. */
export const beyondLimitsKey = "conveyor-beyond-limits";

/** Trailer of a call that needs the token of the router's owner: the token's digest, and the path of its file. */
export const ownerKey = "conveyor-owner";

/** Length of a request id. */
export const requestIdBytes = 16;

/** Draws a random request id. */
export function newRequestId(): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(requestIdBytes));
}

/** Header of a call that one router forwards to another. The receiver does not forward it again. */
export const relayedKey = "conveyor-relayed";

/**
 * Trailer of a refused Hello. With "replaced", a recovery has replaced the sender's cluster. With
 * "other", the two routers have different histories, and an operator must choose one. With "lost", the
 * sender became a member in a history that the leader does not have.
 */
export const historyKey = "conveyor-history";
