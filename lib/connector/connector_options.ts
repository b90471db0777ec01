/** Reads the options of a connector, for a plan and for its driver. */
import { Code, ConveyorError } from "../base/errors.ts";
import { Faults } from "../records/pipeline/faults.ts";
import type { ConnectorSettings } from "../records/pipeline/types.ts";
import { connectorNamed, connectors, specOf } from "./builtin/connectors.ts";
import { namesOf } from "./definition.ts";
import { checkPlaceholders } from "./names/placeholder_checks.ts";
import { unknownName } from "./option.ts";
import { withAssumedNumbers } from "./references/number_references.ts";
import { type Secrets, withSecrets } from "./references/secret_references.ts";
import { variableHint } from "./references/shell_variable.ts";
import { checkKeyFields } from "./sql/lookup_checks.ts";

export type NamedConnector = Omit<ConnectorSettings, "kind">;

/** Reads the options of the connector at `path`. Without `secrets`, references stay as they are. */
export function readOptions(
  connector: NamedConnector,
  path: string,
  faults: Faults,
  secrets: Secrets = new Map(),
): unknown {
  const { name, role, options } = connector;
  const at = `${path}.${name}`;
  const spec = specOf(connector);
  if (spec === undefined) {
    const names = connectors.flatMap(namesOf).sort();
    const reason = {
      source: "no edge leads to it",
      sink: "an edge leads to it",
      lookup: 'it has "lookup"',
    }[role];
    return faults.addDescription(
      at,
      names.includes(name)
        ? `cannot be a ${role}; a stage is a ${role} if ${reason}`
        : unknownName("a connector", name, names),
    );
  }
  let value: unknown;
  try {
    value = withSecrets(options, secrets);
  } catch {
    return faults.add(`${path}.options`, "must be a JSON object", options);
  }
  const mayLookUp = role === "sink" && connectorNamed(name)!.lookup;
  if (mayLookUp && Object.hasOwn(value ?? {}, "query")) {
    return faults.addDescription(
      `${at}.query`,
      "belongs to a lookup: give the stage lookup: { key_fields: [json.id] }",
    );
  }
  const { read, type } = spec.options;
  const before = faults.count;
  // Earlier releases took such texts as they are, and their pipelines must go on.
  if (!faults.isStored) checkPlaceholders(value, type, at, faults);
  if (faults.count > before) return undefined;
  const found = read(withAssumedNumbers(value, type), at, faults);
  const hint = faults.count > before && !faults.isStored &&
    variableHint(options);
  if (hint) faults.addDescription(at, hint);
  return found;
}

/** The options of a stored pipeline. Throws FailedPrecondition, without the values. */
export function resolvedOptions(
  connector: NamedConnector,
  secrets?: Secrets,
): unknown {
  const faults = new Faults(true);
  const options = readOptions(connector, "connector", faults, secrets);
  if (faults.none && connector.lookup) {
    checkKeyFields(connector.lookup.keyFields, options, "lookup", faults);
  }
  if (faults.none) return options;
  const rules = faults.withoutValues().map(({ field, description }) =>
    `${field} ${description}`
  );
  throw new ConveyorError(Code.FailedPrecondition, rules.join("; "));
}
