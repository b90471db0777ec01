/** Compares the `key_fields` of a lookup stage with the query of its connector. */
import type { Faults } from "../../../core/topology/faults.ts";
import { recordField } from "../contract/field_option.ts";
import { hasReference } from "../secrets/secret_references.ts";
import { parametersIn } from "./lookup_query.ts";

/** `path` is that of the stage's `lookup`. A query from a secret is checked when it is resolved. */
export function checkKeyFields(
  keyFields: readonly string[],
  options: unknown,
  path: string,
  faults: Faults,
): void {
  const at = `${path}.key_fields`;
  keyFields.forEach((name, k) => recordField.read(name, `${at}[${k}]`, faults));
  const { query } = (options ?? {}) as { readonly query?: string };
  if (query === undefined || hasReference(query)) return;
  const numbers = parametersIn(query);
  if (numbers.length === 0 || numbers.some((n, k) => n !== k + 1)) {
    const found = numbers.map((n) => `$${n}`).join(", ") || "none";
    faults.addDescription(
      at,
      `needs a query with the parameters $1, $2, … without a gap, but it has ${found}`,
    );
  } else if (numbers.length !== keyFields.length) {
    faults.add(
      at,
      `must have an entry such as json.id for each of the query's ${numbers.length} parameters`,
      keyFields.length,
    );
  }
}
