/** Reads the time zones of both servers. Two zones count as equal if their clocks agree in winter and in summer. */
import { systemClock } from "../../../../base/clock.ts";
import { textParameter } from "../../../postgres/database.ts";
import type { TargetSide } from "../../../postgres/cutover/target_side.ts";
import type { SourceSide } from "../source_side.ts";
import type { Zone, Zones } from "./type_notes.ts";

export async function readZones(
  source: SourceSide,
  target: TargetSide,
): Promise<Zones> {
  const year = new Date(systemClock.nowMs()).getUTCFullYear();
  const timesSql = (timeAt: (instant: string) => string) =>
    `concat(${
      ["01", "07"].map((month) => timeAt(`'${year}-${month}-15 12:00'`))
    })`;
  const atSource = timesSql((it) =>
    `date_format(convert_tz(${it}, '+00:00', @@global.time_zone), '%H%i')`
  );
  const atTarget = timesSql((it) =>
    `to_char(timestamp ${it} at time zone 'UTC' at time zone name, 'HH24MI')`
  );
  const [[own], [mirror, usual]] = await Promise.all([
    source.ask((db) =>
      db.lists<Zone>(
        `select if(@@global.time_zone = 'SYSTEM', @@system_time_zone, @@global.time_zone), ${atSource}`,
      )
    ),
    target.answer(
      target.sql.unsafe(
        `select name, ${atTarget} as times, quote_ident(current_database()) as database
        from unnest(array[$1, coalesce((
          select substr(entry, length('TimeZone=') + 1) from pg_db_role_setting join pg_database d on d.oid = setdatabase,
            unnest(setconfig) as entry
          where datname = current_database() and setrole = 0 and entry like 'TimeZone=%'
        ), current_setting('TimeZone'))]) name`,
        [textParameter(target.sql, target.options.time_zone ?? "UTC")],
      ),
    ),
  ]);
  return {
    database: usual!.database,
    source: own!,
    mirror: [mirror!.name, mirror!.times],
    target: [usual!.name, usual!.times],
  };
}
