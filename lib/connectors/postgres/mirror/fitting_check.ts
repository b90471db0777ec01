/** Refuses options with which the rows that a mirror has would not match its later ones. */
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { type Queries, textParameter } from "../database.ts";
import { type Fitting, fittingText } from "./fitting.ts";
import { literal } from "./sql_names.ts";

/** The ledger must have the states of tables. */
export async function requireSameFitting(
  sql: Queries,
  mirror: string,
  options: Fitting,
): Promise<void> {
  const now = fittingText(options) ?? "";
  const [other] = await sql`
    select fitting from conveyor.mirror_tables left join conveyor.table_states using (id),
      coalesce(state->>'fitting', '') fitting
    where mirror = ${textParameter(sql, mirror)} and fitting <> ${
      textParameter(sql, now)
    } limit 1`;
  if (!other) return;
  throw mirrorStop(
    `The mirror has copied its tables with the options {${other.fitting}}, so it cannot go on with {${now}}. ` +
      "Set them back. To start again, delete the pipeline, drop its tables at the target, and run there: " +
      `delete from conveyor.mirror_tables where mirror = ${literal(mirror)}`,
  );
}

/** The server has its own list of zones. To read that list would open each of its files. */
export async function requireZone(
  sql: Queries,
  { time_zone }: Fitting,
): Promise<void> {
  if (!time_zone) return;
  await sql`select now() at time zone ${textParameter(sql, time_zone)}`.catch(
    (error) => {
      throw error.code !== "22023" ? error : mirrorStop(
        `The target does not know the "time_zone" "${time_zone}". Take a name from its view pg_timezone_names`,
      );
    },
  );
}
