/**
 * Compares the application's roles on both servers. A role belongs to its whole server, so a cutover changes
 * none, and prints the statements. It never reads a password.
 */
import { isLeftOut, leaveOutFlags } from "../../shared/cutover/leave_out.ts";
import type { Obstacle } from "../../shared/cutover/move.ts";
import { literal } from "../mirror/sql_names.ts";
import type { Catalog, Membership, Role } from "./catalog.ts";
import { plainName, quotedName } from "./schema/sql_text.ts";
import type { SchemaObject, Step } from "./schema/types.ts";
import type { Selection } from "./selection.ts";
import { removal, shown } from "./steps.ts";

export interface RoleParts {
  readonly source: Catalog;
  readonly target: Catalog;
  /** The roles that have objects or grants, with their members. */
  readonly roles: ReadonlySet<string>;
  readonly wanted: readonly SchemaObject[];
  readonly keepsPublic: boolean;
  readonly leaveOut: readonly string[];
}

/** Each item of these is a text of its own. */
const listSettings = /^(search_path|temp_tablespaces|\w+_preload_libraries)$/;
const partOfRole = /^(role|setting|bypassrls) /;

/** A superuser needs no membership. The members of a role that does not inherit get nothing through it. */
export function withMembers(
  roles: readonly string[],
  source: Catalog,
  isAllowed: (role: string) => boolean,
): Set<string> {
  const all = new Set(roles.filter(isAllowed)), heirs = new Set(all);
  const members = Map.groupBy(source.memberships, ({ role }) => role);
  for (const role of heirs) {
    for (const { member, inherits } of members.get(role) ?? []) {
      if (!isAllowed(member) || source.roles.get(member)!.isSuperuser) continue;
      all.add(member);
      if (inherits) heirs.add(member);
    }
  }
  return all;
}

/** The obstacles are in the order in which their statements must run. */
export function compareRoles(
  { source, target, roles, wanted, keepsPublic, leaveOut }: RoleParts,
): { obstacles: Obstacle[]; steps: Step[]; warnings: string[] } {
  const obstacles: Obstacle[] = [], steps: Step[] = [], lost: string[] = [];
  const require = (object: string, why: string, statement: string) => {
    if (isLeftOut(leaveOut, object)) return void lost.push(object);
    const reason = `${why}. To go on without it, add ${
      leaveOutFlags([object])
    }`;
    obstacles.push({
      object,
      reason,
      statement: shown(object, `${statement};`),
    });
  };
  const named = new Set(wanted.flatMap(({ roles = [] }) => roles));
  const ofAllData = source.memberships
    .filter(({ role }) => /^pg_(read|write)_all_data$/.test(role));
  const own = source.roles.values().filter(({ name }) => {
    // These can serve only the pipeline or another database, so the target need not have them.
    const isOptional = !named.has(name) &&
      (name === source.user || !roles.has(name));
    return (roles.has(name) ||
      ofAllData.some(({ member }) => member === name)) &&
      (!isOptional || target.roles.has(name)) &&
      !isLeftOut(leaveOut, `role ${name}`);
  }).toArray();
  const names = new Set(own.map(({ name }) => name));

  for (const { name, canLogin, inherits } of own) {
    if (target.roles.has(name)) continue;
    require(
      `role ${name}`,
      `It has rights at the source, and the target lacks it${
        canLogin ? ". Give it a password" : ""
      }`,
      `CREATE ROLE ${quotedName(name)}${canLogin ? " LOGIN" : ""}${
        inherits ? "" : " NOINHERIT"
      }`,
    );
  }
  for (const each of source.memberships) {
    const { role, member } = each, object = `role ${role} of ${member}`;
    if (!names.has(member) || isMember(target, each)) continue;
    const isGone = !names.has(role) && !target.roles.has(role);
    if (isGone || isLeftOut(leaveOut, `role ${role}`)) lost.push(object);
    else {
      require(
        object,
        "The target lacks this membership",
        grant(each, target),
      );
    }
  }
  const hasPolicies = wanted.some(({ kind }) => kind === "ROW SECURITY");
  for (const role of own) {
    const found = target.roles.get(role.name), name = quotedName(role.name);
    const bypasses = found?.bypassesRls || found?.isSuperuser;
    if (hasPolicies && role.bypassesRls && !role.isSuperuser && !bypasses) {
      require(
        `bypassrls of role ${role.name}`,
        "Row security would hide rows from it",
        `ALTER ROLE ${name} BYPASSRLS`,
      );
    }
    for (const setting of role.settings) {
      if (found?.settings.includes(setting)) continue;
      const [key = "", value = ""] = setting.split(/=(.*)/s);
      const object = `setting ${key} of role ${role.name}`;
      // An operator may have stopped the writes with it.
      if (key === "default_transaction_read_only") lost.push(object);
      else {
        require(
          object,
          "The target lacks this value",
          `ALTER ROLE ${name} SET ${quotedName(key)} TO ${valueOf(key, value)}`,
        );
      }
    }
    const rights = keepsPublic ? lackedRights(role, wanted, target) : [];
    if (rights.length === 0) continue;
    const object = `rights of ${role.name} on schema public`;
    const statement = `GRANT ${rights.join(", ")} ON SCHEMA public TO ${name}`;
    if (target.roles.get(target.publicOwner)?.isUsable) {
      steps.push({ ...removal(object, [statement]), state: "missing" });
    } else require(object, `Run this as ${target.publicOwner}`, statement);
  }
  return {
    obstacles,
    steps,
    warnings: lost.length > 0 ? [`Left out: ${lost.join(", ")}`] : [],
  };
}

/** The logins that the target must have. A login may differ if the user moves it without a membership or a setting. */
export function loginsOf({ choices, roles }: Selection): string[] {
  const { source, target, hasOwners, leaveOut } = choices;
  return [...hasOwners ? roles : []].filter((name) => {
    const role = source.catalog.roles.get(name);
    return role?.canLogin && !role.isSuperuser &&
      target.catalog.roles.has(name) &&
      !leaveOut.some((it) => partOfRole.test(it) && it.endsWith(` ${name}`));
  });
}

/** No dump names a login that has only the rights of PUBLIC. It may be another database's, so it is only listed. */
export function publicWarnings({ choices, roles }: Selection): string[] {
  const { source: { catalog }, target, leaveOut } = choices;
  const statements = catalog.roles.values().filter((
    { name, canLogin, mayConnect, isSuperuser },
  ) =>
    catalog.isOpen && canLogin && mayConnect && !isSuperuser &&
    name !== catalog.user && !roles.has(name) &&
    !isLeftOut(leaveOut, `role ${name}`)
  ).flatMap(({ name, settings }) => {
    const found = target.catalog.roles.get(name), role = quotedName(name);
    return [
      ...found ? [] : [`CREATE ROLE ${role} LOGIN;`],
      ...settings.filter((it) => !found?.settings.includes(it)).map((it) => {
        const [key = "", value = ""] = it.split(/=(.*)/s);
        return shown(
          `setting ${key}`,
          `ALTER ROLE ${role} SET ${quotedName(key)} TO ${
            valueOf(key, value)
          };`,
        );
      }),
    ];
  }).toArray();
  return statements.length === 0 ? [] : [
    `These logins can use tables with the rights of PUBLIC. If the application has one, give it a password at the target, after: ${
      statements.join(" ")
    }`,
  ];
}

/** The warning for `--no-owner`, which compares no roles. */
export function settingWarnings({ choices, roles }: Selection): string[] {
  const { source, target } = choices;
  const settingsOf = ({ roles }: Catalog, role: string) =>
    new Set(roles.get(role)?.settings);
  const lost = [
    ...roles.values().flatMap((role) =>
      settingsOf(source.catalog, role)
        .difference(settingsOf(target.catalog, role)).values()
        .map((setting) => `setting ${setting.split("=")[0]} of role ${role}`)
    ),
    ...source.all.keys().filter((key) => /^setting \S+ of role /.test(key)),
  ];
  return lost.length > 0 ? [`Left out by --no-owner: ${lost.join(", ")}`] : [];
}

function isMember(target: Catalog, wanted: Membership): boolean {
  const groups = new Set([wanted.member]);
  for (const group of groups) {
    for (const { role, member, inherits } of target.memberships) {
      if (member === group && (inherits || !wanted.inherits)) groups.add(role);
    }
  }
  return groups.has(wanted.role) ||
    Boolean(target.roles.get(wanted.member)?.isSuperuser);
}

function grant(
  { role, member, inherits }: Membership,
  target: Catalog,
): string {
  const start = `GRANT ${quotedName(role)} TO ${quotedName(member)}`;
  if (target.major >= 16) return `${start} WITH INHERIT ${inherits}, SET true`;
  return inherits && target.roles.get(member)?.inherits === false
    ? `${start};\nALTER ROLE ${quotedName(member)} INHERIT`
    : start;
}

function valueOf(key: string, value: string): string {
  const items = listSettings.test(key)
    ? value.match(/"(?:[^"]|"")*"|[^,\s]+/g)?.map(plainName)
    : undefined;
  return (items ?? [value]).map(literal).join(", ");
}

/** A new owner needs CREATE on the schema. */
function lackedRights(
  { name, rights }: Role,
  wanted: readonly SchemaObject[],
  target: Catalog,
): string[] {
  const isOwner = wanted.some(({ kind, schema, text }) =>
    kind === "OWNER" && schema === "public" && text === name
  );
  const found = target.roles.get(name)?.rights ?? [];
  return (isOwner ? ["USAGE", "CREATE"] : rights.filter((it) => it === "USAGE"))
    .filter((right) => !found.includes(right));
}
