// Pure
/** Reads the GRANT and REVOKE statements of a dump, and takes them back. */
import { groupsOf, plainName, statementsOf } from "./sql_text.ts";

export interface Grants {
  readonly create: string;
  readonly drop: string;
  /** It does not depend on the order of the statements. */
  readonly text: string;
  readonly roles: readonly string[];
}

const grantPattern =
  /^(ALTER DEFAULT PRIVILEGES FOR ROLE (\S+).*? )?(GRANT|REVOKE) (.*) (?:TO|FROM) (\S+)(?: WITH GRANT OPTION)?$/ds;

/** Only the grants to PUBLIC, and to roles that `counts`. Undefined if there is none. */
export function grantsOf(
  definition: string,
  counts: (role: string) => boolean,
): Grants | undefined {
  const grants = statementsOf(definition).flatMap((statement) => {
    // The statements that name another grantor need a superuser, so the owner grants all.
    const [start = "", owner, verb, rights, role] = groupsOf(
      statement,
      grantPattern,
    );
    const roles = [owner, role].flatMap((each) =>
      each && each !== "PUBLIC" ? plainName(each) : []
    );
    if (!verb || !roles.every(counts)) return [];
    const undo = verb === "GRANT"
      ? `${start}REVOKE ${rights} FROM ${role} CASCADE`
      : `${start}GRANT ${rights} TO ${role}`;
    return { statement, undo, roles };
  });
  if (grants.length === 0) return undefined;
  const statements = grants.map(({ statement }) => statement);
  return {
    create: statements.join(";\n"),
    drop: grants.map(({ undo }) => undo).reverse().join(";\n"),
    text: statements.toSorted().join("\n"),
    roles: grants.flatMap(({ roles }) => roles),
  };
}
