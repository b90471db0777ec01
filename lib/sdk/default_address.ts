/** Where a service listens if its program names no address. */
import {
  hostInUrl,
  isLocalAddress,
  isLocalUrl,
  isLoopback,
} from "../base/address_forms.ts";
import { notAccepted } from "../base/errors.ts";
import { type RegisterOptions, routersOf } from "./register_options.ts";
import type { ConnectorOptions } from "./serve.ts";

/** Only a service that checks its callers takes every interface. */
export function defaultAddress(
  { requiredToken, tls }: ConnectorOptions,
): string {
  const checksCallers = (requiredToken ?? tls?.clientCa) !== undefined;
  return `${checksCallers ? "0.0.0.0" : "127.0.0.1"}:50051`;
}

/** Throws InvalidArgument if the router would look for the service where the default `address` does not listen. */
export function requireReachable(
  address: string,
  register: RegisterOptions,
): void {
  const isCalledLocally = register.host === undefined
    ? routersOf(register).every(isLocalUrl)
    : isLoopback(hostInUrl(register.host));
  if (isCalledLocally || !isLocalAddress(address)) return;
  throw notAccepted(
    "register",
    "the router would call from another machine, but the service listens on loopback. " +
      'Set "address", such as "0.0.0.0:50051"',
  );
}
