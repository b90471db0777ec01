// Pure
/** What the decisions about an application at the target share. All names are without quotes, apart from `sql`. */
import type { TableName } from "../../../shared/contract/contract.ts";
import { isLeftOut, leaveOutFlags } from "../../../shared/cutover/leave_out.ts";
import type { Obstacle } from "../../../shared/cutover/move.ts";

/** A database as some roles see it. It has no objects of the server, of extensions, or of the schema "conveyor". */
export interface Sight {
  readonly database: string;
  readonly user: string;
  readonly isSuperuser: boolean;
  readonly logins: readonly Login[];
  readonly things: readonly Thing[];
}

export interface Login {
  readonly name: string;
  /** The role whose rights a new session has. */
  readonly actsAs: string;
  /** The clauses of ALTER ROLE that it needs to log in. */
  readonly locks: readonly string[];
  /** The value of its `search_path`. */
  readonly path: string;
  /** Whose setting makes its transactions read-only. */
  readonly readOnlyBy: "role" | "database" | null;
  /** True if it owns the database or has the user as a member, and the user may give it objects and still use them. */
  readonly isHeir: boolean;
}

export interface Thing extends TableName {
  /** The word for it in ALTER. A database and a schema have their name as their schema. */
  readonly kind:
    | "database"
    | "schema"
    | "table"
    | "view"
    | "materialized view"
    | "sequence"
    | "routine"
    | "type";
  /** "table public.orders" */
  readonly key: string;
  readonly sql: string;
  readonly owner: string;
  /** True if the user has the rights of its owner. */
  readonly mayGrant: boolean;
  /** By the names of the logins. OWNER stands for the owner's rights, and ROWS for what row security lets pass. */
  readonly rights: Readonly<Record<string, readonly string[]>>;
  readonly columns?: readonly string[];
  readonly isEmpty?: boolean;
  readonly isPartition?: boolean;
  readonly hasRowSecurity?: boolean;
  /** Says how a sequence belongs to a table, and so has its owner. */
  readonly tie?: "serial" | "identity" | null;
  /** The `sql` of the tables that a view reads, or that draw from a sequence. */
  readonly tables?: readonly string[];
  readonly calls?: readonly Call[];
}

/** A name in the text of a default, as in nextval('users_seq'::text). */
export interface Call {
  readonly schema: string | null;
  readonly name: string;
  /** The `sql` of the sequence that it means, if the database has one. */
  readonly sequence: string | null;
}

/** A table that gets the source's rows, with the target's names. */
export interface Filled extends TableName {
  /** The name that the application knows. It can be too long for PostgreSQL. */
  readonly fullName: string;
  readonly columns: readonly string[];
  readonly key: readonly string[];
}

export interface Scene {
  readonly target: Sight;
  /** Only from PostgreSQL. It has only the things that move, and the logins that use them. */
  readonly source?: Sight | undefined;
  /** Its name in the ledger, as a literal of SQL. */
  readonly mirror: string;
  /** By the keys of their things. */
  readonly filled: ReadonlyMap<string, Filled>;
  /** The keys of the filled tables that the application has made. */
  readonly adopted: ReadonlySet<string>;
  /** By the keys of those tables, the columns that the mirror has added. */
  readonly added: Readonly<Record<string, readonly string[]>>;
  /** The `sql` of the sequences that the switch sets. */
  readonly set: ReadonlySet<string>;
  /** True if the user has named the roles. */
  readonly isNamed: boolean;
  readonly hasOwners: boolean;
  readonly leaveOut: readonly string[];
}

/** From PostgreSQL, nothing says that the mirror's user is the application's role. */
export function judged({ source, target, isNamed }: Scene): readonly Login[] {
  return source?.logins.length === 0 && !isNamed ? [] : target.logins;
}

/** Drops the obstacles that the user leaves out. Each other one names its flag. */
export function unwaived(
  { leaveOut }: Pick<Scene, "leaveOut">,
  obstacles: readonly Obstacle[],
): Obstacle[] {
  return obstacles.filter(({ object }) => !isLeftOut(leaveOut, object)).map((
    it,
  ) => ({
    ...it,
    reason: `${it.reason}\nTo go on as it is, add ${
      leaveOutFlags([it.object])
    }`,
  }));
}
