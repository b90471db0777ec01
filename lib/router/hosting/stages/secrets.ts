/** Reads the secrets that a connector, a function or a `config` refers to, on the router that hosts it. */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { specOf } from "../../../connectors/connectors.ts";
import type { NamedConnector } from "../../../connectors/shared/contract/defined_options.ts";
import { withNumbers } from "../../../connectors/shared/secrets/number_references.ts";
import {
  type Reference,
  referencesIn,
  type Secrets,
  withSecrets,
} from "../../../connectors/shared/secrets/secret_references.ts";
import type { FunctionSecrets } from "../../../functions/sandbox/protocol.ts";
import { secretBytesMax } from "../limits.ts";
import type { Grants } from "./grants.ts";
import { requireDrivers } from "./require_drivers.ts";
import {
  type ConfigPieces,
  type ConfigValues,
  joinedConfig,
} from "../../../core/topology/config_references.ts";

/** A connector with the values of its numbers, and the secrets of its texts. */
export async function resolveConnector<Connector extends NamedConnector>(
  connector: Connector,
  grants: Grants,
): Promise<{ readonly stage: Connector; readonly secrets: Secrets }> {
  if (Deno.build.standalone) await requireDrivers();
  return await withReferences(connector, grants);
}

/** As `resolveConnector`, for a caller that starts no driver. */
export async function withReferences<Connector extends NamedConnector>(
  connector: Connector,
  grants: Grants,
): Promise<{ readonly stage: Connector; readonly secrets: Secrets }> {
  const values = await readSecrets(connector.options, grants);
  if (values.size === 0) return { stage: connector, secrets: values };
  const { type } = specOf(connector)!.options;
  const options = JSON.stringify(
    withNumbers(JSON.parse(connector.options), type, values),
  );
  const secrets = new Map(
    referencesIn(options).map(({ text }) => [text, values.get(text)!]),
  );
  return { stage: { ...connector, options }, secrets };
}

/** Compares two readings of the same references. */
export function areSameSecrets(a: Secrets, b: Secrets): boolean {
  return a.entries().every(([reference, value]) => b.get(reference) === value);
}

/** The values of a function's `secrets`. */
export async function functionSecrets(
  written: Readonly<Record<string, string>>,
  grants: Grants,
): Promise<FunctionSecrets> {
  const json = JSON.stringify(written);
  const values = await readSecrets(json, grants);
  return {
    secrets: withSecrets(json, values) as Record<string, string>,
    hidden: [...values],
  };
}

export async function configValues(
  written: ConfigPieces,
  grants: Grants,
): Promise<ConfigValues> {
  const json = JSON.stringify(written);
  const values = await readSecrets(json, grants);
  return {
    config: joinedConfig(withSecrets(json, values) as ConfigPieces),
    hidden: [...values],
  };
}

/** Rejects with PermissionDenied, or with FailedPrecondition if a secret is missing. */
async function readSecrets(
  options: string,
  grants: Grants,
): Promise<Secrets> {
  const secrets = new Map<string, string>();
  for (const reference of referencesIn(options)) {
    const { text } = reference;
    grants.requireReference(reference);
    try {
      secrets.set(text, await valueOf(reference, grants));
    } catch (error) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot read ${text} on the router: ${messageOf(error)}`,
        { problem: { text: `Cannot read ${text}: ${messageOf(error)}` } },
      );
    }
  }
  return secrets;
}

async function valueOf(
  { kind, name, fallback }: Reference,
  { variables }: Grants,
): Promise<string> {
  if (kind === "env") {
    const value = variables.get(name) ?? Deno.env.get(name);
    if (!value && fallback !== undefined) return fallback;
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
