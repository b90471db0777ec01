// Pure
/** Finds what a cutover cannot mend by itself, before it changes the target. */
import { claimRelated } from "../../shared/mirror/claim_words.ts";
import type { Obstacle } from "../../shared/cutover/move.ts";
import { quotedName } from "./schema/sql_text.ts";
import { databaseOwner, type SchemaObject } from "./schema/types.ts";
import type { ClaimedTable } from "./target_side.ts";

export interface TargetFacts {
  readonly user: string;
  /** The owner of the database. */
  readonly owner: string | undefined;
  readonly mirror: string;
  /** For each role, whether the user may give it objects. */
  readonly roles: ReadonlyMap<string, { readonly isUsable: boolean }>;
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
  const canAssign = roles.values().every(({ isUsable }) => isUsable);
  for (const role of owners) {
    if (roles.get(role)?.isUsable ?? canAssign) continue;
    obstacles.push({
      object: `role ${role}`,
      reason:
        `It owns objects of the source, and the target's user is no member of it. ${orWithout}`,
      statement: `GRANT ${quotedName(role)} TO ${quotedName(user)};`,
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
    obstacles.push({
      object: key,
      reason: "It is the copy of another mirror",
      related: claimRelated(mirror, other),
    });
  }
  return obstacles;
}
