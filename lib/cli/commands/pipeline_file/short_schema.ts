/** Makes a JSON Schema short: each large part that occurs more than once becomes a definition. */
import type { JsonSchema } from "./connector_schema.ts";

/** A shorter part gains little by a reference. */
const partCharsMin = 80;

export function withoutRepeats(schema: JsonSchema): JsonSchema {
  const counts = new Map<string, number>();
  const count = (part: JsonSchema): JsonSchema => {
    const text = JSON.stringify(part);
    const before = counts.get(text) ?? 0;
    counts.set(text, before + 1);
    return before === 0 ? withParts(part, count) : part;
  };
  count(schema);
  const names = new Map<string, string>();
  const shared: Record<string, JsonSchema> = {};
  const shorten = (part: JsonSchema): JsonSchema => {
    const text = JSON.stringify(part);
    if (counts.get(text) === 1 || text.length < partCharsMin) {
      return withParts(part, shorten);
    }
    if (!names.has(text)) {
      const name = `part${names.size}`;
      names.set(text, name);
      shared[name] = withParts(part, shorten);
    }
    return { $ref: `#/definitions/${names.get(text)}` };
  };
  const short = withParts(schema, shorten);
  return {
    ...short,
    definitions: { ...short.definitions as object, ...shared },
  };
}

/** A copy in which `change` has replaced each schema directly inside. */
function withParts(
  schema: JsonSchema,
  change: (part: JsonSchema) => JsonSchema,
): JsonSchema {
  const changed = (keyword: string, value: unknown): unknown => {
    switch (keyword) {
      case "anyOf":
        return (value as JsonSchema[]).map(change);
      case "items":
      case "additionalProperties":
        return value === false ? value : change(value as JsonSchema);
      case "definitions":
      case "properties":
      case "patternProperties":
        return Object.fromEntries(
          Object.entries(value as Record<string, JsonSchema>)
            .map(([name, part]) => [name, change(part)]),
        );
      default:
        return value;
    }
  };
  return Object.fromEntries(
    Object.entries(schema).map(([key, value]) => [key, changed(key, value)]),
  );
}
