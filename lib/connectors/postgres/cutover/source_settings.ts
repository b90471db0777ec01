/** Finds the settings that the application has at the source, and that change what its checks and views compute. */
import { quote } from "../../../base/errors.ts";
import { isLeftOut } from "../../shared/cutover/leave_out.ts";
import { type Settings, type Sql, withDatabase } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { changesResults } from "../mirror/application_settings.ts";
import { quotedName } from "./schema/sql_text.ts";
import type { Step } from "./schema/types.ts";
import { settingStep } from "./steps.ts";
import { ownRelations } from "./source_side.ts";

export interface SourceSettings {
  readonly settings: Settings;
  /** Give the target's database the settings that the source has from its server. */
  readonly steps: readonly Step[];
  readonly warnings: readonly string[];
}

interface Side {
  readonly database: string;
  /** Those of the session. */
  readonly own: Settings;
  /** The part of `own` that no database, role or URL has set. */
  readonly server: Settings;
  /** The role that owns most tables. Null unless a schema has its name. */
  readonly userSchema: string | null;
  /** "name=value", of the database and of that role. A later one wins. */
  readonly stored: readonly string[];
}

const sideSql = `
  with owner as (select mode() within group (order by relowner) as id from ${ownRelations})
  select current_database() as database, json_object_agg(name, setting) as own,
    coalesce(json_object_agg(name, setting) filter (where source !~ 'database|user|client|session'), '{}') as server,
    (select nspname from owner join pg_namespace on nspname = pg_get_userbyid(id)) as "userSchema",
    to_json(array(
      select unnest(setconfig) from pg_db_role_setting, owner where setrole in (0, id)
        and setdatabase in (0, (select oid from pg_database where datname = current_database()))
      order by setrole, setdatabase
    )) as stored
  from pg_settings where name in ('search_path', 'TimeZone', 'DateStyle', 'IntervalStyle', 'default_text_search_config')`;

/** The usual connection to the source has the router's values for these settings. */
export async function sourceSettings(
  source: ServerOptions,
  target: ServerOptions,
  leaveOut: readonly string[],
): Promise<SourceSettings> {
  const read = async (sql: Sql) => (await sql.unsafe<Side[]>(sideSql))[0]!;
  const [from, to] = await Promise.all([
    withDatabase(source, read),
    withDatabase(target, read),
  ]);
  const staysBehind = (name: string): boolean =>
    [name, quotedName(name)].some((it) =>
      isLeftOut(leaveOut, `setting ${it} of the database`)
    );
  const stored: Settings = Object.fromEntries(
    from.stored.map((it) => it.split(/=(.*)/s)).filter(([name]) =>
      changesResults(name!) && !staysBehind(name!)
    ),
  );
  const unlike = Object.entries(from.server).filter(([name, value]) =>
    !(name in stored) && plain(value) !== plain(to.own[name]!)
  );
  const settings = { ...to.own, ...from.server, ...stored };
  const user = quotedName(from.userSchema ?? "$user");
  // The mirror's user can have a path of its own, for the extensions of the target.
  settings.search_path = [
    settings.search_path!.replace('"$user"', () => user),
    to.own.search_path,
  ].filter(Boolean).join(", ");
  // A pooler can keep a session from before a step.
  const isSet = (name: string) =>
    to.stored.some((it) => it.startsWith(`${name}=`));
  const due = unlike.filter(([name]) =>
    name in to.server && !isSet(name) && !staysBehind(name)
  );
  const database = quotedName(to.database);
  const steps = due.filter(([name]) => name !== "search_path")
    .map(([name, value]) => settingStep(database, name, value));
  // The target's provider can need its own path.
  const warnings = due.filter(([name]) => name === "search_path").map((
    [, value],
  ) =>
    `The application will get another search_path: the source's server has ${
      quote(value)
    }, and the target's has ${
      quote(to.own.search_path!)
    }. To keep it, run at the target: ALTER DATABASE ${database} SET search_path TO ${value};`
  );
  return { settings, steps, warnings };
}

function plain(value: string): string {
  return value.replace(/^(Etc\/)?(UTC|GMT)$/i, "UTC").replace(
    /^pg_catalog\./,
    "",
  );
}
