// Pure: no I/O, no clock, no randomness.
/**
 * A call to a registered service names that service, because another one can get its address while its lease lasts.
 * That other service turns the call away, and names itself in the trailers.
 */
import { Code, ConveyorError, hasCode, quote } from "../../base/errors.ts";

/** The header with the name of the called service, and the trailer with the name of the service that answers. */
export const serviceHeader = "conveyor-service";

/** A header can carry only ASCII. */
export function encodedName(name: string): string {
  return encodeURIComponent(name.toWellFormed());
}

/** The metadata of a call for the service with this name. */
export function serviceMetadata(
  name: string,
): { readonly [serviceHeader]: string } {
  return { [serviceHeader]: encodedName(name) };
}

/** The answer of the service with this name to a call for another service. */
export function callForOther(name: string): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `The call is for another service: ${quote(name)} has this address now`,
    { metadata: { [serviceHeader]: [encodedName(name)] } },
  );
}

/** The name of the service that has turned a call away. Undefined if the call has failed for another reason. */
export function holderIn(error: unknown): string | undefined {
  if (!hasCode(error, Code.Unavailable)) return undefined;
  return decodedName(error.metadata[serviceHeader]?.[0]) || undefined;
}

function decodedName(value: unknown): string | undefined {
  if (typeof value !== "string") return undefined;
  try {
    return decodeURIComponent(value);
  } catch {
    return value;
  }
}
