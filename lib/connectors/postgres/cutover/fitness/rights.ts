// Pure
/**
 * Decides what a role needs at the target, what the switch gives it, and what an operator must give.
 *
 * From MySQL, "writer" has made public.orders, and "app" has no right on it.
 * - "writer" is a member of "app": the switch runs ALTER TABLE public.orders OWNER TO "app".
 * - It is not: the switch runs GRANT SELECT, INSERT, UPDATE, DELETE, and warns that "app" cannot migrate.
 * - "admin" owns the table: that GRANT is an obstacle.
 * From PostgreSQL, a role needs only the rights that it has at the source.
 */
import { listed } from "../../../shared/mirror/name_list.ts";
import { isLeftOut } from "../../../shared/cutover/leave_out.ts";
import type { Obstacle } from "../../../shared/cutover/move.ts";
import { quotedName } from "../schema/sql_text.ts";
import { type Login, type Scene, type Thing, unwaived } from "./types.ts";

export interface Access {
  /** What the switch runs. */
  readonly gifts: readonly Required<Pick<Obstacle, "object" | "statement">>[];
  readonly obstacles: readonly Obstacle[];
  readonly warnings: readonly string[];
}

const usual: Record<Thing["kind"], readonly string[]> = {
  database: ["CONNECT"],
  schema: ["USAGE"],
  table: ["SELECT", "INSERT", "UPDATE", "DELETE"],
  view: ["SELECT"],
  "materialized view": ["SELECT"],
  sequence: ["USAGE"],
  routine: ["EXECUTE"],
  type: ["USAGE"],
};

/** Only one login of a scene can be the `heir`, which gets the objects of the mirror's user. */
export function accessOf(scene: Scene, login: Login, heir?: Login): Access {
  const { target, source, hasOwners, isNamed, leaveOut } = scene;
  const { name } = login, role = quotedName(login.actsAs);
  const needs = needsOf(scene, login);
  const gives = hasOwners && (isNamed || !source);
  const gifts: Access["gifts"][number][] = [], obstacles: Obstacle[] = [];
  const granted: string[] = [], closed: string[] = [];
  /** A new owner must be able to create objects in the schema. */
  const open = new Set<string>();
  /** A view reads with the rights of its owner, so a new owner must see the same rows. */
  const readable = new Set(
    target.things.filter(({ key, owner, rights, hasRowSecurity }) =>
      !hasRowSecurity && (rights[name]!.includes("SELECT") ||
        owner === target.user && needs.get(key)?.isOwn)
    ).map(({ sql }) => sql),
  );
  for (const thing of target.things) {
    const { kind, key, sql, schema } = thing, has = thing.rights[name]!;
    const need = needs.get(key), object = `rights of ${name} on ${key}`;
    if (kind === "schema" && has.includes("CREATE")) open.add(schema);
    const isWaived = [object, `grants on ${key}`]
      .some((it) => isLeftOut(leaveOut, it));
    if (!need || isWaived) continue;
    const lacks = need.rights.filter((it) => !has.includes(it));
    const on = /view/.test(kind) ? "TABLE" : kind.toUpperCase();
    const grantee = kind === "database" ? quotedName(name) : role;
    const grant = `GRANT ${lacks.join(", ")} ON ${on} ${sql} TO ${grantee};`;
    // An owner would pass by the policies of row security.
    const inherits = gives && login === heir && thing.owner === target.user &&
      !has.includes("OWNER") && !thing.hasRowSecurity && kind !== "database" &&
      (!/view/.test(kind) || thing.tables!.every((it) => readable.has(it))) &&
      (kind === "schema" ? schema !== "public" : open.has(schema));
    if (inherits && need.isOwn && kind === "schema") open.add(schema);
    const statements = [
      ...inherits && !thing.tie
        ? [`ALTER ${kind.toUpperCase()} ${sql} OWNER TO ${role};`]
        : [],
      ...lacks.length > 0 ? [grant] : [],
    ];
    if (statements.length > 0 && gives && thing.mayGrant && need.isOwn) {
      gifts.push({ object, statement: statements.join("\n") });
      if (!inherits && kind === "table") granted.push(sql);
    } else if (lacks.length > 0 && need.isVital) {
      const reason = `The application's role lacks ${
        lacks.join(", ")
      }. Run this as ${thing.owner}`;
      obstacles.push({ object, reason, statement: grant });
    } else if (lacks.length > 0) closed.push(grant);
    if (need.needsRows && !has.includes("ROWS")) {
      obstacles.push({
        object: `row security of ${key} for ${name}`,
        reason: "No policy lets the application's role read and add rows",
        // A move from PostgreSQL drops a policy that the source lacks.
        statement: source
          ? `ALTER ROLE ${role} BYPASSRLS;`
          : `CREATE POLICY ${role} ON ${sql} TO ${role} USING (true);`,
      });
    }
  }
  const writes = needs.values().some((it) => it.rights.includes("INSERT"));
  const found = unwaived(scene, [
    ...sessionObstacles(scene, login, writes),
    ...obstacles,
  ]);
  const isDoubted = found.length > 0 && isStranger(scene, login);
  return {
    gifts,
    obstacles: isDoubted ? [] : found,
    warnings: [
      isDoubted && ownerWarning(name),
      granted.length > 0 &&
      `The switch lets ${name} use these tables, but only their owner can migrate them: ${
        listed(granted)
      }`,
      closed.length > 0 &&
      `The role ${name} cannot use all objects beside the mirror's tables. If it needs them, run: ${
        closed.join(" ")
      }`,
    ].filter((it) => it !== false),
  };
}

export function ownerWarning(name: string): string {
  return `The role ${name} owns the database, but cannot use the tables. Name the application's role with --app-role`;
}

/** True if only its ownership of the database says that the login is the application's. */
function isStranger(scene: Scene, { name, isHeir }: Login): boolean {
  const { target, source, filled, isNamed } = scene;
  return !isNamed && !source && !isHeir &&
    !target.things.some(({ key, rights }) =>
      filled.has(key) && rights[name]!.some((it) => it !== "ROWS")
    );
}

/** The start of a statement that sets something for the login. The switch would reset what a source lacks in its database. */
export function alterLogin({ source, target }: Scene, { name }: Login): string {
  return `ALTER ROLE ${quotedName(name)}${
    source ? "" : ` IN DATABASE ${quotedName(target.database)}`
  }`;
}

interface Need {
  readonly rights: readonly string[];
  /** False if the application may work without the thing. */
  readonly isVital: boolean;
  /** True if the switch may give it. */
  readonly isOwn: boolean;
  readonly needsRows: boolean;
}

/** By the keys of the target's things. */
function needsOf(scene: Scene, { name }: Login): Map<string, Need> {
  const { target, source, filled, set } = scene;
  const known = source?.logins.some((it) => it.name === name);
  const old = new Map(source?.things.map((it) => [it.key, it.rights[name]]));
  const schemas = new Set([
    ...filled.values(),
    ...source?.things.filter(({ kind }) => kind === "schema") ??
      target.things.filter(({ sql }) => set.has(sql)),
  ].map(({ schema }) => schema));
  // A trigger can write to another schema. A superuser also owns what is not the application's.
  const beside = new Set(
    target.things.filter(({ owner, columns }) =>
      columns && owner === target.user && !target.isSuperuser
    ).map(({ schema }) => schema),
  );
  return new Map(target.things.flatMap((thing): [string, Need][] => {
    const { kind, key, sql } = thing, isDatabase = kind === "database";
    // An identity needs no right, but lastval() does, which is the LAST_INSERT_ID() of an application from MySQL.
    const isIdentity = thing.tie === "identity";
    if (isIdentity && (source || !set.has(sql))) return [];
    if (known && !isDatabase) {
      const had = old.get(key) ?? [];
      const rights = had.filter((it) =>
        usual[/view/.test(kind) ? "table" : kind].includes(it)
      );
      const needsRows = rights.length > 0 && had.includes("ROWS");
      return [[key, { rights, isVital: true, isOwn: true, needsRows }]];
    }
    const isInside = isDatabase || schemas.has(thing.schema);
    if (!isInside && !beside.has(thing.schema)) return [];
    const needsRows = filled.has(key);
    const isMoved = isInside &&
      (needsRows || set.has(sql) || isDatabase || kind === "schema");
    const isOwn = isMoved || isInside && !target.isSuperuser;
    const isVital = isMoved && !isIdentity;
    return [[key, { rights: usual[kind], isVital, isOwn, needsRows }]];
  }));
}

function sessionObstacles(
  scene: Scene,
  login: Login,
  writes: boolean,
): Obstacle[] {
  const { name, locks, readOnlyBy } = login;
  const old = scene.source?.logins.find((it) => it.name === name);
  const isLocked = locks.length > 0 && !old?.locks.length &&
    name !== scene.target.user;
  return [
    isLocked && {
      object: `login of ${name}`,
      reason: "The application's role cannot log in",
      statement: `ALTER ROLE ${quotedName(name)} ${locks.join(" ")};`,
    },
    // The setting of the source's database is a freeze.
    writes && readOnlyBy !== null && old?.readOnlyBy !== "role" && {
      object: `writes of ${name}`,
      reason: "The transactions of the application's role are read-only",
      statement: `${
        alterLogin(scene, login)
      } SET default_transaction_read_only = off;`,
    },
  ].filter((it) => it !== false);
}
