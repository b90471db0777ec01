// Pure: no I/O, no clock, no randomness.
/**
 * A call to a registered service names that service, because another one can get its address while its lease lasts.
 * That other service turns the call away, and names itself in the trailers.
 */
import { Code, ConveyorError, hasCode, quote } from "../base/errors.ts";

/** The header with the name of the called service, and the trailer with the name of the service that answers. */
export const serviceHeader = "conveyor-service";

/** The trailer with the id of the service that answers. It is absent while that service is not registered. */
const serviceIdTrailer = "conveyor-service-id";

/** The service that listens at an address. */
export interface AddressHolder {
  readonly name: string;
  readonly serviceId: string | undefined;
}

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

/** The answer of `holder` to a call for another service. */
export function callForOther(
  { name, serviceId }: AddressHolder,
): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `The call is for another service: ${quote(name)} has this address now`,
    {
      metadata: {
        [serviceHeader]: [encodedName(name)],
        ...serviceId && { [serviceIdTrailer]: [encodedName(serviceId)] },
      },
    },
  );
}

/** The service that has turned a call away. Undefined if the call has failed for another reason. */
export function holderIn(error: unknown): AddressHolder | undefined {
  if (!hasCode(error, Code.Unavailable)) return undefined;
  const name = decodedName(error.metadata[serviceHeader]?.[0]);
  const serviceId = decodedName(error.metadata[serviceIdTrailer]?.[0]);
  return name ? { name, serviceId } : undefined;
}

function decodedName(value: unknown): string | undefined {
  if (typeof value !== "string") return undefined;
  try {
    return decodeURIComponent(value);
  } catch {
    return value;
  }
}
