/** Names the columns that an application will not read as it did at the source. */
import type { Step } from "../../../postgres/cutover/schema/types.ts";
import { settingStep } from "../../../postgres/cutover/steps.ts";
import { isLeftOut, leaveOutFlags } from "../../../shared/cutover/leave_out.ts";
import type { Obstacle } from "../../../shared/cutover/move.ts";
import { columnHolds } from "../../../shared/column_types/column_changes.ts";
import {
  typeNamed,
  withSize,
} from "../../../shared/column_types/postgres_types.ts";
import { typeNames } from "../../type_names.ts";
import { listings } from "./behaviour.ts";
import { isFlag } from "./column_types.ts";
import type { ColumnPair, TablePair } from "./types.ts";

/** Each zone has its name, and the times that its clocks show at some instants of the year. */
export interface Zones extends Record<"source" | "mirror" | "target", Zone> {
  /** The target's, as SQL. */
  readonly database: string;
}
export type Zone = readonly [name: string, times: string];

interface Column extends ColumnPair {
  readonly table: TablePair;
  readonly label: string;
}

const spatial = /^(geom|(multi)?(point|linestring|polygon))/;

export function typeWarnings(
  tables: readonly TablePair[],
  zones: Zones,
  { hasFlags, hasZone }: Readonly<Record<"hasFlags" | "hasZone", boolean>>,
): string[] {
  const all = columnsOf(tables), [zone] = zones.mirror;
  const made = all.filter(({ table }) => !table.target.isAdopted);
  const names = (among: readonly Column[], test: (it: Column) => unknown) =>
    among.filter(test).map(({ label }) => label);
  const isBytes = (it: Column) => it.target.type === typeNames.bytes;
  const isPlain = (it: Column) => it.target.type === it.plainType;
  const { wallTimes, instants } = timeColumns(all);
  const flags = made.filter((it) => isFlag(it) && isPlain(it));
  const toBoolean = flags.map(({ table, target: { sql } }) =>
    `ALTER TABLE ${table.target.sql} ALTER ${sql} DROP DEFAULT, ALTER ${sql} TYPE boolean USING ${sql} <> 0;`
  );
  return [
    ...listings({
      [
        `The mirror's "time_zone" is ${zone}, but the source's server has ${
          zones.source[0]
        }. If the application has that zone, set the option, or it will read other times in`
      ]: names(
        [...wallTimes, ...instants],
        () => hasZone && differs(zones, zones.source),
      ),
      [`The mirror has stored UTC in these, and not the time of ${zone}. Run "conveyor verify --repair" once`]:
        names(wallTimes, (it) => zone !== "UTC" && !it.table.target.isRecent),
      "These take shorter texts or fewer digits than at the source": names(
        all,
        isNarrower,
      ),
      "These are texts, which have the source's times as 2026-01-31T12:00:00":
        names(
          all,
          (it) =>
            /^(datetime|timestamp)$/.test(it.source.type) &&
            typeNamed(it.target.type).kind === "string",
        ),
      "These add spaces to a shorter text, which MySQL did not": names(
        all,
        (it) => it.target.type.startsWith("character("),
      ),
      "These are times of day now, and refuse a negative time or 25:00:00. For a duration, change the type to interval":
        names(made, (it) => becomes(it, /^time$/, "clock")),
      "These are jsonb now, which keeps neither spaces nor the order of members":
        names(
          made,
          (it) => it.planned.isCheckedJson && it.target.type === typeNames.json,
        ),
      "These keep no length, as when a view uses them": names(
        made,
        (it) =>
          it.table.target.isRecent && it.target.type === typeNames.text &&
          /char$/.test(it.source.type),
      ),
      "These stay texts, although the source has times or JSON": names(
        made,
        (it) =>
          isPlain(it) &&
          (it.source.type === "time" || it.planned.isCheckedJson),
      ),
      "These are bytea. For a UUID, change the type with USING encode(…, 'hex')::uuid":
        names(
          made,
          (it) =>
            isBytes(it) && it.source.type === "binary" && it.source.size === 16,
        ),
      "These are bytea with the bytes of MySQL: an SRID and WKB, or the floats of a vector":
        names(
          all,
          (it) =>
            isBytes(it) &&
            (spatial.test(it.source.type) || it.source.type === "vector"),
        ),
      "These lose the leading zeros of ZEROFILL": names(
        all,
        (it) => it.losses.includes("zerofill"),
      ),
      "These were invisible, and count now in SELECT * and in an INSERT without names":
        names(made, (it) => it.losses.includes("invisible")),
    }),
    ...flags.length === 0 ? [] : [
      `These were bit(1), and are numbers${
        hasFlags ? "" : ' without the option "tinyint1"'
      }: ${flags.map((it) => it.label).join(", ")}. ` +
      `For booleans, run at the target, and then this command again: ${
        toBoolean.join(" ")
      }`,
    ],
  ];
}

/** Gives the application's sessions the mirror's zone, if a time depends on theirs. */
export function zoneSteps(
  tables: readonly TablePair[],
  zones: Zones,
  leaveOut: readonly string[],
): Step[] {
  const { instants, stamped } = timeColumns(columnsOf(tables));
  const step = settingStep(zones.database, "TimeZone", zones.mirror[0]);
  const isDue = instants.length + stamped.length > 0 &&
    differs(zones, zones.target);
  return isDue && !isLeftOut(leaveOut, step.key) ? [step] : [];
}

/** For a mirror without `time_zone`. Only the user knows whether the application sets a zone of its own. */
export function zoneObstacles(
  tables: readonly TablePair[],
  zones: Zones,
): Obstacle[] {
  const { wallTimes, instants } = timeColumns(columnsOf(tables));
  const [first] = [...wallTimes, ...instants];
  if (!first || !differs(zones, zones.source)) return [];
  const reason =
    `The source's server has the zone ${
      zones.source[0]
    }, so the application may read other times, as in ${first.label}. ` +
    'Give the mirror the zone of the application in "time_zone", even if it is UTC, and run "conveyor verify --repair"';
  return [{ object: "time zone of the application", reason }];
}

function differs({ mirror }: Zones, other: Zone): boolean {
  return other[1] !== mirror[1];
}

function timeColumns(
  all: readonly Column[],
): Record<"wallTimes" | "stamped" | "instants", Column[]> {
  const wallTimes = all.filter((it) => becomes(it, /^timestamp$/, "local"));
  // The target fills these by the clock of its session.
  const stamped = all.filter((it) =>
    becomes(it, /^(datetime|timestamp)$/, "local") &&
    (it.source.default === "now" || it.source.hasUpdateTime)
  );
  const instants = all.filter((it) =>
    becomes(it, /^(datetime|timestamp)$/, "instant")
  );
  return { wallTimes, stamped, instants };
}

/** A column of `text` takes any value, but bytes only as hex digits. */
export function typeObstacles(
  tables: readonly TablePair[],
  leaveOut: readonly string[],
): Obstacle[] {
  return columnsOf(tables).flatMap(({ table, label, target, plainType }) => {
    const object = `type ${label}`, { sql } = target;
    const isHex = plainType === typeNames.bytes &&
      target.type === typeNames.text;
    if (!isHex || leaveOut.includes(object)) return [];
    const reason =
      `The source has bytes, and this text has their hex digits. For bytes, run at the target:\n` +
      `ALTER TABLE ${table.target.sql} ALTER ${sql} DROP DEFAULT, ALTER ${sql} TYPE bytea USING ${sql}::bytea;\n` +
      `For texts, give the mirror "bytes_as_text: true", and run "conveyor verify --repair". To keep the digits: ${
        leaveOutFlags([object])
      }`;
    return { object, reason };
  });
}

function columnsOf(tables: readonly TablePair[]): Column[] {
  return tables.flatMap((table) =>
    Array.from(table.columns.values(), (it) => (
      { ...it, table, label: `${table.label}.${it.source.name}` }
    ))
  );
}

function becomes(
  { source, target }: Column,
  from: RegExp,
  to: string,
): boolean {
  const type = typeNamed(target.type);
  return from.test(source.type) && type.kind === "time" && type.form === to;
}

/** The mirror has refused no row so far. Later, the target would refuse or round such a value. */
function isNarrower({ source, target, plainType }: Column): boolean {
  const type = typeNamed(target.type);
  if (type.kind === "time") {
    return /time/.test(source.type) && type.digits < source.size;
  }
  if (type.kind === "string") {
    return /char$/.test(source.type) &&
      columnHolds(withSize(plainType, source.size), target.type) &&
      type.length !== source.size;
  }
  return /^(decimal|double)$/.test(source.type) &&
    (type.kind === "float" || type.kind === "decimal") &&
    !columnHolds(target.type, plainType);
}
