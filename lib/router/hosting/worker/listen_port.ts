/** Tries the port of a source at `apply`. A port that is in use is only a warning, because it can become free. */
import { bareHost } from "../../../base/address_forms.ts";
import { bindError } from "../../../base/bind_error.ts";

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
