// Pure
/** Turns the entries of a dump into objects that can be compared, created and dropped one by one. */
import type { ArchiveEntry } from "./archive.ts";
import { grantsOf } from "./grants.ts";
import { linked } from "./links.ts";
import { domainParts, tableParts } from "./parts.ts";
import {
  groupsOf,
  namePattern,
  quotedName,
  restorable,
  statementsOf,
} from "./sql_text.ts";
import type { SchemaObject } from "./types.ts";

export interface Reading {
  /** The name of the target's database in SQL. */
  readonly database: string;
  /** True if both servers give NOT NULL a name. */
  readonly namesNotNull: boolean;
  /** True for the publications that belong to the pipeline. */
  readonly isOwnPublication: (name: string) => boolean;
  /** True if grants to this role are compared. Undefined leaves out all owners and grants. */
  readonly countsRole: ((role: string) => boolean) | undefined;
}

/** Begins the names of the triggers that guard a proof. They are no part of the application. */
export const guardTrigger = "conveyor_guard_";

/** They describe the dump, or they are data. */
const noObjects =
  /^(ENCODING|STDSTRINGS|SEARCHPATH|SUBSCRIPTION.*|BLOB.*|.* DATA)$/;
const ownedKinds =
  /^(DATABASE|SCHEMA|TABLE|(MATERIALIZED )?VIEW|SEQUENCE|FOREIGN TABLE|TYPE|DOMAIN|FUNCTION|PROCEDURE|AGGREGATE|OPERATOR.*|COLLATION|CONVERSION|STATISTICS|TEXT SEARCH (DICTIONARY|CONFIGURATION)|SERVER|PUBLICATION)$/;
/** Their text can be code in any language. */
const routineKinds = /^(FUNCTION|PROCEDURE)$/;
const hostKinds = /^((FOREIGN )?TABLE|(MATERIALIZED )?VIEW|DOMAIN)$/;
/** Their first statement names the table or domain that they belong to. */
const attachedKinds =
  /^((FK |CHECK )?CONSTRAINT|INDEX|DEFAULT|TRIGGER|RULE|POLICY|ROW SECURITY|STATISTICS|SEQUENCE|TABLE ATTACH)$/;
/** They describe the entry that they need first. */
const noteKinds = /^(COMMENT|ACL|SECURITY LABEL|SEQUENCE OWNED BY)$/;

/** The objects, each after the objects that it needs. */
export function schemaObjects(
  entries: readonly ArchiveEntry[],
  reading: Reading,
): SchemaObject[] {
  const keys = new Map<number, string>(), taken = new Set<string>();
  const skipped = new Set<number>(), hosts = new Map<string, string>();
  for (const entry of entries) {
    let key = keyOf(entry);
    if (isSkipped(entry, reading, skipped)) skipped.add(entry.id);
    else {
      while (taken.has(key)) key += "'";
      taken.add(key);
      keys.set(entry.id, key);
    }
    if (hostKinds.test(entry.kind)) hosts.set(nameOf(entry), key);
  }
  return linked(entries.flatMap((entry) => {
    const key = keys.get(entry.id), { kind, schema } = entry;
    if (!key) return [];
    const needs = entry.needs.flatMap((id) => keys.get(id) ?? []);
    const create = entry.create.trim().replace(/;$/, "");
    const object: SchemaObject = {
      ...{ key, kind, schema, needs },
      name: kind === "DATABASE" ? reading.database : nameOf(entry),
      text: create,
      create: routineKinds.test(kind) ? create : restorable(create),
      drop: dropOf(entry),
      host: noteKinds.test(kind) ? needs[0] : hosts.get(hostNameOf(entry)),
      isLate: kind === "EVENT TRIGGER" || /^(TRIGGER|RULE)$/.test(kind) &&
          / ENABLE (ALWAYS|REPLICA) /.test(statementsOf(create)[1] ?? ""),
    };
    return [
      ...piecesOf(object, entry, reading),
      ...reading.countsRole ? ownerOf(object, entry) : [],
    ];
  }));
}

function piecesOf(
  object: SchemaObject,
  entry: ArchiveEntry,
  { database, namesNotNull, countsRole }: Reading,
): SchemaObject[] {
  const host = { ...object, create: entry.create, label: labelOf(entry) };
  switch (entry.kind) {
    case "TABLE": {
      const [table, ...parts] = tableParts(host, namesNotNull);
      return [withAccessMethod(table!, entry.accessMethod), ...parts];
    }
    case "DOMAIN":
      return domainParts(host);
    case "ACL":
    case "DEFAULT ACL": {
      const grants = countsRole && grantsOf(entry.create, countsRole);
      return grants ? [{ ...object, ...grants }] : [];
    }
    case "DATABASE":
      return [];
    case "DATABASE PROPERTIES":
      return settingsOf(object, database).filter(({ create }) =>
        countsRole || !create.startsWith("ALTER ROLE")
      );
    case "SCHEMA":
      // For "public", pg_dump has only a comment.
      return object.create.startsWith("--") ? [] : [object];
    default:
      return [object];
  }
}

function isSkipped(
  { kind, tag, needs }: ArchiveEntry,
  { isOwnPublication }: Reading,
  skipped: ReadonlySet<number>,
): boolean {
  return noObjects.test(kind) || needs.some((id) => skipped.has(id)) ||
    kind.startsWith("PUBLICATION") && isOwnPublication(tag.split(" ")[0]!) ||
    kind === "TRIGGER" && tag.includes(` ${guardTrigger}`) ||
    // The comment of an extension comes with its version.
    noteKinds.test(kind) && /^(EXTENSION|DATABASE|LARGE OBJECTS?) /.test(tag);
}

function keyOf(entry: ArchiveEntry): string {
  const { kind, tag, drop } = entry;
  if (kind === "DATABASE") return "the database";
  const [, on, rest] = /^((?:[A-Z]+ )+?)((?![A-Z]+ ).*)$/s.exec(tag) ?? [];
  if (/^(COMMENT|ACL|SECURITY LABEL)$/.test(kind) && on) {
    const label = labelOf({ ...entry, tag: rest! });
    const what = kind === "ACL" ? "grants" : kind.toLowerCase();
    return `${what} on ${on.toLowerCase()}${label}`;
  }
  // The tags of these do not tell them apart.
  if (kind.startsWith("OPERATOR")) {
    return `${kind.toLowerCase()} ${drop.slice(`DROP ${kind} `.length, -2)}`;
  }
  const owner = kind === "DEFAULT ACL" ? ` of ${entry.owner}` : "";
  return `${kind.toLowerCase()} ${labelOf(entry)}${owner}`;
}

function labelOf({ schema, tag }: ArchiveEntry): string {
  return schema ? `${schema}.${tag}` : tag;
}

function nameOf({ kind, tag, create, drop }: ArchiveEntry): string {
  if (kind === "SCHEMA" && !drop.startsWith("DROP")) return tag;
  return (kind.endsWith("CONSTRAINT")
    ? groupsOf(create, / ADD CONSTRAINT (\S+)/d)[0]
    : drop.startsWith(`DROP ${kind} `) &&
      drop.slice(`DROP ${kind} `.length).replace(/( CASCADE)?;\s*$/, "")) || "";
}

function hostNameOf({ kind, create }: ArchiveEntry): string {
  if (!attachedKinds.test(kind)) return "";
  const pattern = kind === "RULE"
    ? / (?:TO|VIEW) (\S+)/d
    : kind === "STATISTICS"
    ? / FROM ([^\s;]+)/d
    : /(?:^ALTER (?:FOREIGN )?(?:TABLE|DOMAIN)| ON) (?:ONLY )?([^\s;]+)/d;
  return groupsOf(create, pattern)[0] ?? "";
}

/** pg_dump has no statement for some kinds, because they go with their tables. */
function dropOf({ kind, create, drop }: ArchiveEntry): string | undefined {
  const start = (pattern: RegExp) => groupsOf(create, pattern)[0];
  switch (kind) {
    case "COMMENT":
    case "SECURITY LABEL":
      return `${start(/^(.*?) IS /ds)} IS NULL`;
    case "DEFAULT":
      return `${start(/^(.*?) SET DEFAULT /ds)} DROP DEFAULT`;
    case "ROW SECURITY":
      return `${start(/^(.*?) ENABLE /ds)} DISABLE ROW LEVEL SECURITY`;
    case "SEQUENCE OWNED BY":
      return `${start(/^(.*?) OWNED BY /ds)} OWNED BY NONE`;
    case "TABLE ATTACH": {
      const [parent, partition] = groupsOf(create, /ONLY (\S+) \S+ \S+ (\S+)/d);
      return `ALTER TABLE ${parent} DETACH PARTITION ${partition}`;
    }
    case "SEQUENCE": {
      const identity = start(/^(ALTER .*?) ADD GENERATED /ds);
      if (identity) return `${identity} DROP IDENTITY`;
    }
  }
  return drop.trim().replace(/;$/, "");
}

function ownerOf(
  { key, kind, schema, name, host }: SchemaObject,
  { owner }: ArchiveEntry,
): SchemaObject[] {
  // The sequence of an identity column has the owner of its table.
  const isIdentity = kind === "SEQUENCE" && host !== undefined;
  if (!ownedKinds.test(kind) || !owner || isIdentity) return [];
  const role = quotedName(owner);
  return [{
    key: `owner of ${key}`,
    kind: "OWNER",
    schema,
    name: "",
    text: owner,
    create: `ALTER ${kind} ${name} OWNER TO ${role}`,
    drop: "",
    needs: [key],
    host: key,
    roles: [owner],
  }];
}

function withAccessMethod(table: SchemaObject, method: string): SchemaObject {
  if (method === "" || method === "heap") return table;
  const set = "SET LOCAL default_table_access_method";
  const name = quotedName(method);
  return {
    ...table,
    create: `${set} = ${name};\n${table.create};\n${set} = DEFAULT`,
    text: `${table.text} USING ${name}`,
    frame: `${table.frame} USING ${name}`,
  };
}

/** An operator may have stopped the writes with a setting, which the target must not get. */
function settingsOf(object: SchemaObject, database: string): SchemaObject[] {
  const pattern = new RegExp(
    `^ALTER (ROLE ${namePattern} IN )?DATABASE ${namePattern} SET (\\S+) TO (.*)$`,
    "s",
  );
  return statementsOf(object.create).flatMap((statement) => {
    const [, role = "", name, value] = pattern.exec(statement) ?? [];
    if (!name || name === "default_transaction_read_only") return [];
    const create = `ALTER ${role}DATABASE ${database} SET ${name} TO ${value}`;
    return {
      ...object,
      key: `setting ${name} of ${role.toLowerCase()}the database`,
      text: create,
      create,
      drop: "",
      needs: [],
      isLate: true,
    };
  });
}
