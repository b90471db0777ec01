/** Freezes a database: new sessions are read-only by its setting, and the open sessions are ended. */
import type { Freezing } from "../../shared/cutover/move.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { type Sql, withDatabase } from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import { loginPlanOf } from "../login/login_plan.ts";
import { literal } from "../mirror/sql_names.ts";

/** Time that the freeze waits for a session of the source to end. */
const cutoverSessionEndMs = 1_000;

const setting = "default_transaction_read_only";
/** The server keeps this spelling, which tells a freeze from an operator's own setting. */
const frozen = "yes";
/** The server's rule for ending a session of the role `r`. */
const mayEnd =
  "(current_setting('is_superuser') = 'on' OR NOT rolsuper AND (pg_has_role(r.oid, 'usage') OR pg_has_role('pg_signal_backend', 'usage')))";
const isForeign = "application_name <> current_setting('application_name')";

export async function freezing(
  sql: Sql,
  { url, tls }: SourceOptions,
): Promise<Freezing> {
  const { known, settings } = loginPlanOf(url, tls);
  const [{ name, user, owner, isOwner, isFrozen } = {}] = await sql`
    select datname as name, quote_ident(current_user) as user, datdba::regrole::text as owner,
      pg_has_role(datdba, 'usage') as "isOwner", exists(
        select from pg_db_role_setting where setdatabase = d.oid and ${`${setting}=${frozen}`} = any(setconfig)
      ) as "isFrozen"
    from pg_database d where datname = current_database()`;
  const spared = await sql.unsafe(
    `select distinct quote_ident(rolname) as role, rolsuper ${
      sessionsOf(name)
    } and ${isForeign} and not ${mayEnd} order by 1`,
  );
  const overrides = await sql`
    select format('ALTER ROLE %I%s RESET %s', rolname, ' IN DATABASE ' || quote_ident(datname), ${setting}::text) as mend
    from pg_db_role_setting join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase,
      unnest(setconfig) as entry
    where coalesce(datname, current_database()) = current_database() and not rolsuper
      and case split_part(entry, '=', 1) when ${setting} then not split_part(entry, '=', 2)::boolean end`;
  const run = (statement: string) => `Run at the source: ${statement};`;
  const reasons = [
    !isOwner &&
    `It needs the owner of the database. ${run(`GRANT ${owner} TO ${user}`)}`,
    ...spared.filter(({ rolsuper }) => !rolsuper).map(({ role }) =>
      `It must end the sessions of ${role}. ${
        run(`GRANT pg_signal_backend TO ${user}`)
      }`
    ),
    ...overrides.map(({ mend }) =>
      `A setting of a role overrides it. ${run(mend)}`
    ),
    !/conveyor/i.test(settings.application_name!) &&
    `It spares each session with the router's name, which the application may share. Put "conveyor" into the application_name of the source's URL`,
    known.target_session_attrs === "read-write" &&
    "The router could not connect to a frozen source. Set target_session_attrs=primary in the source's URL",
  ];
  return {
    isFrozen,
    undo: undoOf(name).join("; ") + ";",
    obstacles: reasons.flatMap((reason) =>
      reason ? { object: "freeze of the source", reason } : []
    ),
    warnings: [
      "The freeze does not stop a driver that sends BEGIN READ WRITE",
      // Providers keep such sessions open, so they cannot be an obstacle.
      ...spared.filter(({ rolsuper }) => rolsuper).map(({ role }) =>
        `The freeze cannot stop the open sessions of the superuser ${role}`
      ),
    ],
  };
}

export function setFrozen(
  options: SourceOptions,
  isFrozen: boolean,
): Promise<void> {
  return withDatabase(options, async (sql) => {
    const [{ name } = {}] = await sql`select current_database() as name`;
    if (!isFrozen) return void await sql.unsafe(undoOf(name).join(";"));
    await sql.unsafe(
      `alter database ${identifier(name)} set ${setting} = ${frozen}`,
    );
    // All sessions get their signal first, so that the waits overlap.
    for (const waitMs of [0, cutoverSessionEndMs]) {
      await sql.unsafe(
        `select pg_terminate_backend(pid, ${waitMs}) ${
          sessionsOf(name)
        } and ${isForeign} and ${mayEnd}`,
      );
    }
  }, { [setting]: "off" });
}

/** They also run in a frozen session. A session that began during the freeze would stay read-only, so it ends. */
function undoOf(database: string): string[] {
  return [
    "BEGIN READ WRITE",
    `ALTER DATABASE ${identifier(database)} RESET ${setting}`,
    `SET ${setting} = off`,
    "COMMIT",
    `SELECT pg_terminate_backend(pid) ${sessionsOf(database)} AND ${mayEnd}`,
  ];
}

/** The other sessions, with their roles `r`. The reader of a slot writes no row. */
function sessionsOf(database: string): string {
  return `FROM pg_stat_activity JOIN pg_roles r ON r.oid = usesysid WHERE datname = ${
    literal(database)
  } AND pid <> pg_backend_pid() AND pid NOT IN (SELECT pid FROM pg_stat_replication)`;
}
