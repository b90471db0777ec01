/** The test certificates. `server.pem` is for the name `conveyor.test`. */
import { fileURLToPath } from "node:url";
const folder = new URL("../fixtures/net/tls/", import.meta.url);

/** The name in the server certificate. */
export const tlsName = "conveyor.test";

/** The path of a certificate file. */
export function tlsPath(name: string): string {
  return fileURLToPath(new URL(name, folder));
}

/** The content of a certificate file. */
export function tlsFile(name: string): string {
  return Deno.readTextFileSync(tlsPath(name));
}
