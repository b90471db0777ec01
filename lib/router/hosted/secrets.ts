/** Reads the secrets that the options of a connector refer to, on the router that hosts it. */
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import {
  type Reference,
  referencesIn,
  type Secrets,
} from "../../connector/host/secret_references.ts";
import { secretBytesMax } from "../limits.ts";
import type { Grants } from "./grants.ts";

/** Rejects with PermissionDenied, or with FailedPrecondition if a secret is missing. */
export async function readSecrets(
  options: string,
  grants: Grants,
): Promise<Secrets> {
  const secrets = new Map<string, string>();
  for (const reference of referencesIn(options)) {
    const { text, kind, name } = reference;
    if (kind === "env") grants.requireVariable(name);
    else grants.requirePath(name);
    try {
      secrets.set(text, await valueOf(reference));
    } catch (error) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot read ${text} on the router: ${messageOf(error)}`,
      );
    }
  }
  return secrets;
}

async function valueOf({ kind, name }: Reference): Promise<string> {
  if (kind === "env") {
    const value = Deno.env.get(name);
    if (value === undefined) throw new Error("the variable is not set");
    return value;
  }
  const { isFile, size } = await Deno.stat(name);
  if (!isFile || size > secretBytesMax) {
    throw new Error(`it must be a file of at most ${secretBytesMax} bytes`);
  }
  // Editors add a byte order mark and a line end, which are not part of a password.
  return (await Deno.readTextFile(name)).replace(/^\ufeff|\r?\n$/g, "");
}
