/**
 * Gives a transaction at the target the settings that the application has at the source. Checks, indexes and views
 * can need them. `cutover` stores them in the note "settings", where each router finds them:
 *
 *   the note        {"search_path": "shop, public", "DateStyle": "SQL, DMY", "lc_monetary": "ja_JP"}
 *   "views" gets    all three
 *   "rows" gets     search_path = pg_catalog, shop, public; DateStyle = SQL, DMY
 *   "casts" gets    search_path = pg_catalog, shop, public; DateStyle = ISO
 *
 * The settings are local, so they also hold behind a pooler.
 */
import { type Queries, type Settings, textParameter } from "../database.ts";
import { literal } from "./sql_names.ts";

/** A transaction fills views, or reads the source's texts as rows, or also converts stored values by their texts. */
export type SettingsUse = "views" | "rows" | "casts";

export const settingsNote = "settings";

/** They would change how the router's values are read or written. */
const ofViews =
  /^(lc_monetary|array_nulls|xmloption|bytea_output|extra_float_digits|standard_conforming_strings|timezone_abbreviations|transform_null_equals)$/;
const ofFunctions =
  /^(search_path|TimeZone|default_text_search_config|lc_numeric|lc_time|xmlbinary)$|\./;
/** The source's texts mean the same under each style. Only with these values, a cast by text loses nothing. */
const styles: Settings = {
  DateStyle: "ISO",
  IntervalStyle: "postgres",
};

/** False for settings such as timeouts, the role and the isolation, which stay the router's. */
export function changesResults(name: string): boolean {
  return name in styles || ofViews.test(name) || ofFunctions.test(name);
}

/** `pg_catalog` comes first, so the application's objects cannot hide the built-in objects that the router uses. */
function settingsFor(use: SettingsUse, all: Settings): Settings {
  if (use === "views") return all;
  return {
    ...Object.fromEntries(
      Object.entries(all).filter(([name]) => !ofViews.test(name)),
    ),
    ...all.search_path && { search_path: `pg_catalog, ${all.search_path}` },
    ...use === "casts" && styles,
  };
}

/**
 * Applies the settings that `adoptionOf` has given this transaction. It skips a refused one, such as a configuration
 * of text search that the target does not have yet.
 */
export const readoptionSql = `do $$ declare it record; begin
  for it in select * from pg_catalog.json_each_text(
    nullif(pg_catalog.current_setting('conveyor.settings', true), '')::pg_catalog.json)
  loop
    begin perform pg_catalog.set_config(it.key, it.value, true); exception when others then null; end;
  end loop;
end $$`;

/** The statements that apply the settings until the transaction ends. */
export function adoptionOf(use: SettingsUse, all: Settings): string[] {
  if (Object.keys(all).length === 0) return [];
  const text = literal(JSON.stringify(settingsFor(use, all)));
  return [
    `select pg_catalog.set_config('conveyor.settings', ${text}, true)`,
    readoptionSql,
  ];
}

/** True if `storedSettings` can run. */
export const hasNotesSql =
  "has_table_privilege(to_regclass('conveyor.cutover_notes'), 'select')";

export async function storedSettings(
  sql: Queries,
  mirror: string,
): Promise<Settings> {
  const [row] = await sql.unsafe(
    `select note from conveyor.cutover_notes where mirror = $1 and name = '${settingsNote}'`,
    [textParameter(sql, mirror)],
  );
  return JSON.parse(row?.note ?? "{}");
}
