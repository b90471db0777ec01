/** The keywords of JSON Schema that hold further schemas, and the keywords that each draft ignores. */
import { isMembers, type Members } from "../typed_values.ts";

export interface Draft {
  /** The value of `$schema`. Undefined if a schema names no known draft. It then has the keywords of all drafts. */
  readonly uri?: string;
  readonly ignored: ReadonlySet<string>;
  /** True if the rules beside a `$ref` do not count. */
  readonly hasLoneRef: boolean;
}

/** The keywords whose values are schemas or lists of them, and those with a schema for each name. */
const withSchemas =
  /^(items|prefixItems|(additional|unevaluated)(Items|Properties)|(all|any|one)Of|not|if|then|else|contains|propertyNames)$/;
const withNames =
  /^(properties|patternProperties|dependencies|dependentSchemas|definitions|\$defs)$/;
const withData = /^(const|enum|default|examples?)$/;

/** The rules that draft 7 cannot express. */
export const rulesOf2019: readonly string[] = [
  "dependentRequired",
  "dependentSchemas",
  "maxContains",
  "minContains",
  "unevaluatedItems",
  "unevaluatedProperties",
];

const ignoredByDraft7: ReadonlySet<string> = new Set([
  ...rulesOf2019,
  "prefixItems",
  "$dynamicRef",
  "$recursiveRef",
]);

export const anyDraft: Draft = { ignored: new Set(), hasLoneRef: false };

/** The draft that a schema names, or else `outer`. */
export function draftOf(schema: unknown, outer: Draft): Draft {
  const uri = isMembers(schema) ? schema.$schema : undefined;
  if (typeof uri !== "string") return outer;
  if (/draft-0[467]/.test(uri)) {
    return { uri, ignored: ignoredByDraft7, hasLoneRef: true };
  }
  if (uri.includes("2019-09")) {
    return { uri, ignored: new Set(["id", "prefixItems"]), hasLoneRef: false };
  }
  if (uri.includes("2020-12")) {
    return { uri, ignored: new Set(["id"]), hasLoneRef: false };
  }
  return outer;
}

/** A copy in which `change` has replaced each schema that a keyword holds. */
export function withSubschemas(
  schema: Members,
  change: (subschema: unknown) => unknown,
): Record<string, unknown> {
  const changed = (value: unknown): unknown =>
    Array.isArray(value) ? value.map((each) => change(each)) : change(value);
  return withValues(schema, (value, keyword) => {
    if (withSchemas.test(keyword)) return changed(value);
    const hasNames = withNames.test(keyword) && isMembers(value);
    return hasNames ? withValues(value, changed) : value;
  });
}

/** The objects in a schema that a reference can lead to. An unknown keyword can have some, as in OpenAPI. */
export function innerObjects(schema: Members): readonly Members[] {
  return Object.entries(schema).flatMap(([keyword, value]) => {
    if (withData.test(keyword)) return [];
    const hasNames = withNames.test(keyword) && isMembers(value);
    return hasNames ? Object.values(value) : value;
  }).filter(isMembers);
}

function withValues(
  members: Members,
  change: (value: unknown, name: string) => unknown,
): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(members).map(([name, value]) => [name, change(value, name)]),
  );
}
