/** The schemas of source and target at one moment, and the steps between them. */
import { createHash } from "node:crypto";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Catalog } from "./catalog.ts";
import { withLateObjects } from "./late_objects.ts";
import type { ArchiveEntry } from "./schema/archive.ts";
import { foreignObjects } from "./schema/foreign.ts";
import { schemaObjects } from "./schema/objects.ts";
import { schemaSteps } from "./schema/plan.ts";
import { databaseOwner, type SchemaObject, type Step } from "./schema/types.ts";
import type { Selection } from "./selection.ts";
import { removal } from "./steps.ts";
import type { Created, Tie } from "./target_side.ts";

export interface Side extends Catalog {
  readonly entries: readonly ArchiveEntry[];
}

export interface PairParts {
  readonly source: Side;
  readonly target: Side;
  /** The publications of the pipeline. */
  readonly isOwnPublication: (name: string) => boolean;
  readonly selection: Selection;
  /** The keys of the tables that get their rows only at the switch. */
  readonly copied: ReadonlySet<string>;
  /** True if the mirror may keep triggers from firing. */
  readonly isReplica: boolean;
  /** The keys of the tables that this mirror has made. */
  readonly mirrored: readonly string[];
  readonly ties: readonly Tie[];
  readonly created: readonly Created[];
  /** The definitions of the objects that were created since the last comparison, by their keys. */
  readonly fresh: ReadonlyMap<string, string>;
  readonly taken: ReadonlySet<string>;
}

export interface SchemaPair extends Pick<PairParts, "mirrored"> {
  readonly wanted: readonly SchemaObject[];
  /** The text of each wanted object. */
  readonly texts: ReadonlyMap<string, string>;
  readonly found: ReadonlyMap<string, SchemaObject>;
  readonly steps: readonly Step[];
  /** The objects that only the target has, and that stay. */
  readonly foreign: readonly SchemaObject[];
  /** The fresh objects that the target prints in another way. They must be remembered. */
  readonly respelled: readonly Created[];
}

export function schemaPair(parts: PairParts): SchemaPair {
  const { source, target, selection, isOwnPublication, fresh, taken } = parts;
  const { hasOwners } = selection.choices;
  const reading = {
    database: identifier(target.database),
    namesNotNull: Math.min(source.major, target.major) >= 18,
    isOwnPublication,
    countsRole: hasOwners ? selection.hasRole : undefined,
  };
  const wanted = withLateObjects(
    withUsefulOwners(
      schemaObjects(source.entries, reading).filter(({ key }) =>
        !selection.leftOut.has(key)
      ),
      target,
    ),
    parts.copied,
    parts.isReplica,
  );
  // The target keeps the grants to its own roles, and to the mirror's user.
  const granted = new Set(wanted.flatMap(({ roles = [] }) => roles));
  const countsRole = (role: string) =>
    granted.has(role) ||
    source.roles.has(role) && selection.hasRole(role) && role !== target.user;
  const all = schemaObjects(target.entries, {
    ...reading,
    countsRole: hasOwners ? countsRole : undefined,
  }).filter(({ key }) => selection.isCompared(key));
  const found = new Map(all.map((each) => [each.key, each]));
  const known = new Map(parts.created.map((each) => [each.key, each]));
  const respelled: Created[] = [], equal = new Set<string>();
  for (const { key, kind, text } of wanted) {
    const other = found.get(key)?.text;
    if (other === undefined || other === text || /ACL|OWNER/.test(kind)) {
      continue;
    }
    const sums = { key, source_sum: sumOf(text), target_sum: sumOf(other) };
    const { source_sum, target_sum } = known.get(key) ?? {};
    if (fresh.get(key) === text) respelled.push(sums);
    else if (source_sum !== sums.source_sum || target_sum !== sums.target_sum) {
      continue;
    }
    equal.add(key);
  }
  const own = new Set([...parts.mirrored, ...known.keys()]);
  const foreign = foreignObjects(wanted, all, own);
  const { user } = target;
  return {
    wanted,
    texts: new Map(wanted.map(({ key, text }) => [key, text])),
    found,
    mirrored: parts.mirrored,
    respelled,
    foreign: all.filter(({ key, host }) => foreign.has(key) && !host),
    steps: [
      ...parts.ties.map(({ key, statement }) => removal(key, [statement])),
      ...schemaSteps({
        wanted,
        found: all,
        foreign,
        respelled: equal,
        taken,
        user,
      }),
    ],
  };
}

export function sumOf(text: string): string {
  return createHash("sha256").update(text).digest("base64");
}

/**
 * The database and its schema "public" often belong to an administrator. Their owners count only if they
 * own objects there, because the application's migrations then need that right.
 */
function withUsefulOwners(
  objects: readonly SchemaObject[],
  { roles }: Catalog,
): SchemaObject[] {
  const owners = new Set(
    objects.filter(({ kind, schema }) =>
      kind === "OWNER" && schema === "public"
    ).map(({ text }) => text),
  );
  return objects.filter(({ key, text }) =>
    key === "owner of schema public"
      ? owners.has(text) || roles.get(text)?.isUsable
      : key !== databaseOwner || owners.has(text)
  );
}
