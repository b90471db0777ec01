/** Reads the options of any connector, by its name. */
import type { Faults } from "../core/topology/faults.ts";
import { connectors, definitionOf, specOf } from "./connectors.ts";
import {
  type NamedConnector,
  readDefined,
  storedOptions,
} from "./shared/contract/defined_options.ts";
import { namesOf } from "./shared/contract/definition.ts";
import { unknownName } from "./shared/contract/option.ts";
import type { Secrets } from "./shared/secrets/secret_references.ts";

/** Reads the options of the connector at `path`. Without `secrets`, references stay as they are. */
export function readOptions(
  connector: NamedConnector,
  path: string,
  faults: Faults,
  secrets: Secrets = new Map(),
): unknown {
  const { name, role } = connector;
  const at = `${path}.${name}`;
  if (specOf(connector) === undefined) {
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
  return readDefined(definitionOf(name)!, connector, path, faults, secrets);
}

/** The options of a stored pipeline. Throws FailedPrecondition, without the values. */
export function resolvedOptions(
  connector: NamedConnector,
  secrets?: Secrets,
): unknown {
  return storedOptions(
    connector,
    (faults) => readOptions(connector, "connector", faults, secrets),
  );
}
