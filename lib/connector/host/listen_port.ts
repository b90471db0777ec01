/** Tries the port of a source at `apply`. A port that is in use is only a warning, because it can become free. */
import { bareHost } from "../../base/address_forms.ts";
import { bindError } from "../../base/bind_error.ts";

/** A stage, with the options of its connector as JSON. */
interface Stored {
  readonly options?: string;
}

/** The option `listen` of a source that receives records on a port. */
export function listenOption(options: unknown): string | undefined {
  return Object(options).listen;
}

/** True if one of `others` listens on the port of a stage. A reference to an address is compared as text. */
export function hasPortOf(stage: Stored, others: readonly object[]): boolean {
  return others.some((other) => portOf(other) === portOf(stage));
}

function portOf({ options }: Stored): string | undefined {
  return listenOption(JSON.parse(options || "{}"))?.split(":").at(-1);
}

/** Opens the port and closes it at once. */
export function portWarnings(listen: string | undefined): readonly string[] {
  if (listen === undefined) return [];
  try {
    const { hostname, port } = new URL(`tcp://${listen}`);
    Deno.listen({ hostname: bareHost(hostname), port: Number(port) }).close();
    return [];
  } catch (error) {
    const { message } = bindError("listen", listen, error);
    return [
      `${message}. The source receives nothing until it can listen there. Otherwise choose another address`,
    ];
  }
}
