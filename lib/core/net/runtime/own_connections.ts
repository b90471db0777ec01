/**
 * Tells the channels and servers of this package from others. A program that imports this package
 * may use the same grpc-js for its own connections, and the patches must leave these alone.
 */

const name = "conveyor.own_connection";

/** The option of grpc-js that all channels and servers of this package have. */
export const ownConnection = { [name]: 1 } as const;

/** True for the options of a channel or a server of this package. */
export function isOwnConnection(options: object): boolean {
  return name in options;
}
