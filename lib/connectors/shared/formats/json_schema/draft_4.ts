/** Rewrites the keywords of JSON Schema that draft 4 defines in another way than the later drafts. */
import { isMembers, type Members } from "../typed_values.ts";

/** The keywords whose values are schemas or lists of them, and those with a schema for each name. */
const withSchemas =
  /^(items|additional(Items|Properties)|(all|any|one)Of|not|if|then|else|contains|propertyNames)$/;
const withNames =
  /^(properties|patternProperties|dependencies|definitions|\$defs)$/;

type Entries = readonly (readonly [string, unknown])[];

/** `outerDraft` counts for a document that names no draft. */
export function inLaterForm(root: Members, outerDraft = ""): Members {
  const draft = `${root.$schema ?? outerDraft}`;
  return /2019-09|2020-12/.test(draft) ? root : rewritten(root) as Members;
}

function rewritten(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(rewritten);
  if (!isMembers(schema)) return schema;
  const entries = Object.entries(schema).flatMap(([name, value]): Entries => {
    if (name === "id") return "$id" in schema ? [] : idOf(value);
    if (withSchemas.test(name)) return [[name, rewritten(value)]];
    if (withNames.test(name) && isMembers(value)) {
      const parts = Object.entries(value).map(([a, b]) => [a, rewritten(b)]);
      return [[name, Object.fromEntries(parts)]];
    }
    // In draft 4, `exclusiveMinimum: true` changes the meaning of `minimum`.
    const bound = /^exclusive(M(?:in|ax)imum)$/.exec(name)?.[1]?.toLowerCase();
    if (!bound || typeof value !== "boolean") return [[name, value]];
    return value && bound in schema ? [[name, schema[bound]]] : [];
  });
  return Object.fromEntries(entries);
}

/** Generators of draft 4 also write a pointer there, which a later draft refuses as an id. */
function idOf(value: unknown): Entries {
  return typeof value === "string" && !value.includes("#/")
    ? [["$id", value]]
    : [];
}
