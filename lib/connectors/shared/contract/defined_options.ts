/** Reads the options of a connector by its definition, for a plan and for its driver. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { Faults } from "../../../core/topology/faults.ts";
import type { ConnectorSettings } from "../../../core/topology/types.ts";
import type { Connector } from "./definition.ts";
import { checkPlaceholders } from "../placeholders/placeholder_checks.ts";
import { withAssumedNumbers } from "../secrets/number_references.ts";
import { type Secrets, withSecrets } from "../secrets/secret_references.ts";
import { variableHint } from "../secrets/shell_variable.ts";
import { checkKeyFields } from "../lookup/lookup_checks.ts";

export type NamedConnector = Omit<ConnectorSettings, "kind">;

/** As `readOptions`. The definition has the role of the connector. */
export function readDefined(
  definition: Connector,
  { name, role, options }: NamedConnector,
  path: string,
  faults: Faults,
  secrets: Secrets = new Map(),
): unknown {
  const at = `${path}.${name}`;
  let value: unknown;
  try {
    value = withSecrets(options, secrets);
  } catch {
    return faults.add(`${path}.options`, "must be a JSON object", options);
  }
  const mayLookUp = role === "sink" && definition.lookup;
  if (mayLookUp && Object.hasOwn(value ?? {}, "query")) {
    return faults.addDescription(
      `${at}.query`,
      "belongs to a lookup: give the stage lookup: { key_fields: [json.id] }",
    );
  }
  const { options: { read, type }, removed = {} } = definition[role]!;
  const before = faults.count;
  for (const [option, reason] of Object.entries(removed)) {
    if (!Object.hasOwn(value ?? {}, option)) continue;
    faults.addDescription(`${at}.${option}`, `must be removed: ${reason}`);
  }
  // A stored pipeline can have an unknown placeholder as plain text, and must go on.
  if (!faults.isStored) checkPlaceholders(value, type, at, faults);
  if (faults.count > before) return undefined;
  const found = read(withAssumedNumbers(value, type), at, faults);
  const hint = faults.count > before && !faults.isStored &&
    variableHint(options);
  if (hint) faults.addDescription(at, hint);
  return found;
}

/** As `resolvedOptions`. */
export function resolveDefined(
  definition: Connector,
  connector: NamedConnector,
  secrets?: Secrets,
): unknown {
  return storedOptions(
    connector,
    (faults) =>
      readDefined(definition, connector, "connector", faults, secrets),
  );
}

/** Returns what `read` finds. Throws its faults as FailedPrecondition, without the values. */
export function storedOptions(
  connector: NamedConnector,
  read: (faults: Faults) => unknown,
): unknown {
  const faults = new Faults(true);
  const options = read(faults);
  if (faults.none && connector.lookup) {
    checkKeyFields(connector.lookup.keyFields, options, "lookup", faults);
  }
  if (faults.none) return options;
  const rules = faults.withoutValues().map(({ field, description }) =>
    `${field} ${description}`
  );
  throw new ConveyorError(Code.FailedPrecondition, rules.join("; "));
}
