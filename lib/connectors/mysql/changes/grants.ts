/** The rights of the user, with those of its active roles. */
import type { TableName } from "../../shared/contract/contract.ts";
import { type Connection, quoted } from "../connection.ts";

export interface Grants {
  /** The user as SQL. */
  readonly user: string;
  /** `right` is a pattern. Without a table, the user must have it on the whole server. */
  has(right: string, table?: TableName): boolean;
}

export async function grantsOf(db: Connection): Promise<Grants> {
  const [row] = await db.lists<[string]>("select current_user()");
  const [, user, host] = /^(.*)@(.*)$/s.exec(row![0])!;
  const lines = await db.lists<[string]>("show grants");
  return {
    user: `${quoted(user!)}@${quoted(host!)}`,
    has(right, table) {
      const scopes = [
        "*.*",
        ...table
          ? [`${quoted(table.schema)}.*`, quoted(table.schema, table.name)]
          : [],
      ];
      const pattern = new RegExp(
        `^(\\w+) (?:.*, )?(?:ALL PRIVILEGES|${right})(?:,.*)? ON (.*?) (?:TO|FROM) `,
      );
      const verbs = lines.flatMap(([line]) => {
        const [, verb, scope = ""] = pattern.exec(line) ?? [];
        return scopes.includes(scope.replaceAll("\\_", "_")) ? verb : [];
      });
      return verbs.includes("GRANT") && !verbs.includes("REVOKE");
    },
  };
}
