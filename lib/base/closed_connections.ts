/** Counts the closed connections of the gRPC servers in this thread. Each leaves garbage that only a full collection frees. */
export const closedConnections = { count: 0 };
