/** The headers of a call, as a handler reads them. */
import { Buffer } from "node:buffer";
import type { CallContext } from "../core/net/rpc/handler.ts";
import { serviceHeader } from "../core/net/service_header.ts";

/** What the kit adds to the context of a handler. */
export interface CallHeaders {
  /**
   * The headers of the call, such as `traceparent`. Names are in lower case. Repeated values are
   * joined by ", ". If a name ends in `-bin`, its value is in base64.
   */
  readonly headers: { readonly [name: string]: string | undefined };
}

/** Leaves out the name of the service. If a handler passed it on, the next service would turn the call away. */
export function headersOf({ metadata }: CallContext): CallHeaders["headers"] {
  return Object.fromEntries(
    Object.entries(metadata).filter(([name]) => name !== serviceHeader).map((
      [name, values],
    ) => [name, values.map(textOf).join(", ")]),
  );
}

function textOf(value: string | Uint8Array): string {
  if (typeof value === "string") return value;
  return Buffer.from(value).toString("base64");
}
