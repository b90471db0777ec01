// Pure
/**
 * Decides which objects of the target stay, although the source lacks them. A table that no mirror or
 * cutover has made stays, with all that belongs to it. So do other schemas, and extensions.
 */
import type { SchemaObject } from "./types.ts";

/** `own` has the keys of the objects that the mirror or an earlier cutover has made. */
export function foreignObjects(
  wanted: readonly SchemaObject[],
  found: readonly SchemaObject[],
  own: ReadonlySet<string>,
): Set<string> {
  const keys = new Set(wanted.map(({ key }) => key));
  const extras = new Map(
    found.filter(({ key }) => !keys.has(key)).map((it) => [it.key, it]),
  );
  const schemas = new Set([
    "public",
    ...[...wanted, ...found.filter(({ key }) => own.has(key))]
      .map(({ schema }) => schema),
  ]);
  const isRoot = ({ key, kind, schema, host, parent }: SchemaObject) => {
    if (own.has(key) && kind !== "EXTENSION" || host) return false;
    if (kind === "SCHEMA") return !schemas.has(key.slice("schema ".length));
    return /^(FOREIGN )?TABLE$/.test(kind)
      ? !own.has(parent ?? "") || keys.has(parent!)
      : schema === "" || !schemas.has(schema);
  };
  const foreign = new Set<string>(), withDependents = new Set<string>();
  for (const object of extras.values()) {
    const { key, kind, host, needs } = object;
    // A part of one of the source's tables goes, whatever it needs.
    const isOfSource = keys.has(host ?? "") && kind !== "TABLE ATTACH";
    const follows = !isOfSource &&
      needs.some((each) => withDependents.has(each));
    if (!follows && !isRoot(object)) continue;
    foreign.add(key);
    if (kind !== "EXTENSION") withDependents.add(key);
  }
  const parts = Map.groupBy(extras.values(), ({ host }) => host);
  for (const key of foreign) {
    const { needs } = extras.get(key)!;
    for (const each of needs) if (extras.has(each)) foreign.add(each);
    for (const part of parts.get(key) ?? []) foreign.add(part.key);
  }
  return foreign;
}
