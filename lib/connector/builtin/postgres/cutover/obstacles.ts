// Pure
/** Finds what a cutover cannot mend by itself, before it changes the target. */
import type { Obstacle } from "../../../move.ts";
import { quotedName } from "./schema/sql_text.ts";
import { databaseOwner, type SchemaObject } from "./schema/types.ts";
import type { ClaimedTable } from "./target_side.ts";

export interface TargetFacts {
  readonly user: string;
  /** The owner of the database. */
  readonly owner: string | undefined;
  readonly mirror: string;
  /** For each role, whether the user may give it objects. */
  readonly roles: ReadonlyMap<string, boolean>;
  readonly claims: readonly ClaimedTable[];
}

const orWithout = "To copy no owners and grants, use --no-owner";

export function obstaclesOf(
  wanted: readonly SchemaObject[],
  { user, owner, mirror, roles, claims }: TargetFacts,
): Obstacle[] {
  const obstacles: Obstacle[] = [];
  const owners = new Set(
    wanted.filter(({ kind }) => kind === "OWNER").map(({ text }) => text),
  );
  const canAssign = roles.values().every(Boolean);
  for (const role of new Set(wanted.flatMap(({ roles = [] }) => roles))) {
    const statements = [
      ...roles.has(role) ? [] : [`CREATE ROLE ${quotedName(role)};`],
      ...owners.has(role) && !(roles.get(role) ?? canAssign)
        ? [`GRANT ${quotedName(role)} TO ${quotedName(user)};`]
        : [],
    ];
    if (statements.length === 0) continue;
    obstacles.push({
      object: `role ${role}`,
      reason: roles.has(role)
        ? `It owns objects of the source, and the target's user is no member of it. ${orWithout}`
        : `It has objects or grants at the source, and the target lacks it. Give it a login if it needs one. ${orWithout}`,
      statement: statements.join("\n"),
    });
  }
  const ownership = wanted.find(({ key }) => key === databaseOwner);
  if (ownership && ownership.text !== owner && !canAssign) {
    obstacles.push({
      object: databaseOwner,
      reason:
        `The role ${ownership.text} needs the database for its objects. Its owner can run this, with CREATEDB. ${orWithout}`,
      statement: `${ownership.create};`,
    });
  }
  const keys = new Set(wanted.map(({ key }) => key));
  for (const { key, mirror: other } of claims) {
    if (other === mirror || !keys.has(key)) continue;
    const reason = `It is the copy of another mirror, ${other}`;
    obstacles.push({ object: key, reason });
  }
  return obstacles;
}
