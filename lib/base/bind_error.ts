/**
 * Explains why a server cannot listen. The messages of the runtime depend on the kind of server.
 */
import { Code, ConveyorError, messageOf } from "./errors.ts";

const reasons: readonly (readonly [text: RegExp, reason: string])[] = [
  [/EADDRINUSE|os error (98|10048)\)|already in use/, "the address is in use"],
  [
    /EADDRNOTAVAIL|EINVAL|os error (99|10049)\)|not available/,
    "this machine does not have the address",
  ],
  [
    /EACCES|os error 13\)/,
    "permission denied; ports below 1024 need a privilege",
  ],
  [/ENOENT/, "the folder does not exist"],
  [
    /Name resolution failed|failed to lookup/,
    "the host name cannot be resolved",
  ],
  [
    /UnsupportedCertVersion/,
    "its certificate has X.509 version 1; issue it again with an extension, such as subjectAltName=DNS:HOST",
  ],
];

/** The error for a failed listen: Unavailable, with `address` and the name of its option. */
export function bindError(
  option: string,
  address: string,
  cause: unknown,
): ConveyorError {
  const text = messageOf(cause);
  const reason = reasons.find(([form]) => form.test(text))?.[1] ?? text;
  return new ConveyorError(
    Code.Unavailable,
    `Cannot listen on "${address}" ("${option}"): ${reason}`,
    { cause, details: [{ field: option, description: reason }] },
  );
}
