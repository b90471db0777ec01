/** Finds the columns of a JSON Schema for rows of cells. It follows references into the same document. */
import type { DataType } from "../../column_types/data_type.ts";
import type { SchemaColumn } from "../cells/schema_cells.ts";
import { isMembers, type Members } from "../typed_values.ts";

/** Parts of a JSON Schema that describe one field. The types of further parts do not convert a CSV cell. */
const schemaAlternativesMax = 100;

const types: readonly (readonly [string, DataType])[] = [
  ["number", { kind: "bigDecimal" }],
  ["integer", { kind: "long" }],
  ["boolean", { kind: "boolean" }],
];

/** A field that may be a string keeps its text. */
export function jsonSchemaColumns(text: string): readonly SchemaColumn[] {
  const root = JSON.parse(text), rows = partsOf(root, root);
  const required = rows.flatMap(({ required }) => required);
  const fields = rows.flatMap(({ properties }) =>
    Object.entries(isMembers(properties) ? properties : {})
  );
  return fields.map(([name, field]): SchemaColumn => {
    const names = partsOf(field, root).flatMap(({ type }) => type);
    const type = names.includes("string")
      ? undefined
      : types.find(([each]) => names.includes(each))?.[1];
    const mayLack = type && !required.includes(name);
    return {
      name,
      type: type ?? { kind: "string" },
      absent: names.includes("null") ? "null" : mayLack ? "missing" : undefined,
    };
  });
}

/** A schema, and the schemas that it refers to or combines. */
function partsOf(schema: unknown, root: unknown): readonly Members[] {
  const parts = new Set([schema].filter(isMembers));
  for (const { $ref, allOf, anyOf, oneOf } of parts) {
    const inner = [target($ref, root), allOf, anyOf, oneOf].flat();
    for (const each of inner.filter(isMembers)) {
      if (parts.size < schemaAlternativesMax) parts.add(each);
    }
  }
  return [...parts];
}

function target(reference: unknown, root: unknown): unknown {
  if (typeof reference !== "string" || !reference.startsWith("#/")) return;
  return reference.slice(2).split("/").reduce(
    (outer, name) => isMembers(outer) ? outer[name] : undefined,
    root,
  );
}
