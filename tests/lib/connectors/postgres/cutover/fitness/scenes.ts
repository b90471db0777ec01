/** Small targets for the decisions about an application. The mirror's user is "writer", and the role is "app". */
import type {
  Login,
  Scene,
  Sight,
  Thing,
} from "../../../../../../lib/connectors/postgres/cutover/fitness/types.ts";

export const app: Login = {
  ...{ name: "app", actsAs: "app", locks: [], path: '"$user", public' },
  ...{ readOnlyBy: null, isHeir: true },
};
export const all = ["SELECT", "INSERT", "UPDATE", "DELETE", "ROWS"];

/** `key` is "table public.users", and `rights` are those of "app". */
export function thing(
  key: string,
  rights: readonly string[] = [],
  more: Partial<Thing> = {},
): Thing {
  const [kind, sql] = key.split(" ") as [Thing["kind"], string];
  const [schema, name = schema] = sql.split(".") as [string, string?];
  return {
    ...{ kind, key, sql, schema, name, owner: "writer", mayGrant: true },
    ...{ rights: { app: rights }, columns: ["id"], tables: [], ...more },
  };
}

export function sight(things: readonly Thing[], login = app): Sight {
  return {
    ...{
      database: "shop",
      user: "writer",
      isSuperuser: false,
      logins: [login],
    },
    things: [thing("schema public", ["USAGE", "CREATE"]), ...things],
  };
}

/** The mirror fills public.users. */
export function scene(
  things: readonly Thing[],
  more: Partial<Scene> = {},
): Scene {
  const users = { schema: "public", name: "users", fullName: "users" };
  return {
    target: sight(things),
    filled: new Map([["table public.users", {
      ...users,
      columns: ["id"],
      key: ["id"],
    }]]),
    added: {},
    ...{ mirror: "'p/copy'", adopted: new Set(), set: new Set() },
    ...{ isNamed: false, hasOwners: true, leaveOut: [], ...more },
  };
}
