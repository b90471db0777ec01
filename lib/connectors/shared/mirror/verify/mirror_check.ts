/** Verifies one mirror: compares all its tables, and repairs them through the stream if that is wanted. */
import type { MessageInit } from "../../../../../proto/codec.ts";
import type {
  VerifiedRow,
  VerifyResponse,
} from "../../../../../proto/messages/router.ts";
import { systemClock } from "../../../../base/clock.ts";
import type { Recopy, TableName } from "../../contract/contract.ts";
import type { InspectedTable, RowKey } from "../../contract/inspection.ts";
import type { StoredWait } from "../copy_report.ts";
import { idOf } from "../migrations/descriptions.ts";
import {
  activity,
  Comparison,
  type ComparisonEvent,
  type Sides,
} from "./comparison.ts";
import type { Remembered } from "./remembered.ts";
import { passSmallTables } from "./small_tables.ts";
import { Tally } from "./tally.ts";

/** Pause between two reports of the progress of `verify`. */
const verifyProgressMs = 1_000;
/** Rows that one response names. */
const verifyResponseRows = 200;

export interface MirrorParts extends Sides, Remembered {
  tables(): Promise<readonly InspectedTable[]>;
  leftOut(): Promise<Readonly<Record<string, string>>>;
  notMirrored(): Promise<readonly string[]>;
  recopy(wanted: Recopy): Promise<unknown>;
}

type Tallies = Map<InspectedTable, Tally>;
type KeysByTable = ReadonlyMap<string, readonly RowKey[]>;
type Events = AsyncGenerator<ComparisonEvent, void>;

export async function* checkMirror(
  parts: MirrorParts,
  repairs: boolean,
): AsyncGenerator<MessageInit<VerifyResponse>> {
  const found: Tallies = new Map(), left: Tallies = new Map();
  yield* responses(compareAll(parts, found), found, true);
  if (repairs) yield* responses(repair(parts, found, left), left, false);
  const waiting = (await waitingTables(parts))
    .map((wait) => [nameOf(wait), `it waits for ${wait.waitsFor}`]);
  yield {
    leftOut: { ...await parts.leftOut(), ...Object.fromEntries(waiting) },
    notMirrored: [
      ...await parts.notMirrored(),
      ...await keptLines(parts, found),
    ],
    tables: Array.from(found, ([table, { counts, wrong }]) => ({
      name: nameOf(table),
      rows: BigInt(counts.rows),
      missing: BigInt(counts.missing),
      extra: BigInt(counts.extra),
      different: BigInt(counts.different),
      busy: BigInt(counts.busy),
      wrong: BigInt(left.get(table)?.wrong ?? wrong),
    })),
  };
}

/** Yields only progress. Of a table that is in `only`, it compares just these rows. */
export async function* checkRows(
  parts: MirrorParts,
  only?: KeysByTable,
): AsyncGenerator<{ activity: string }, Tallies> {
  const found: Tallies = new Map();
  const events = compareAll(parts, found, only);
  for await (const { activity } of responses(events, found, false)) {
    if (activity) yield { activity };
  }
  return found;
}

/** A migration can bring a table or a copy meanwhile, so the last step is a wait that finds none. */
async function* compareAll(
  parts: MirrorParts,
  found: Tallies,
  only?: KeysByTable,
): Events {
  const comparison = new Comparison(parts);
  for (;;) {
    yield* parts.catchUp(false);
    // The mirror has asked for such a copy after the mark of that wait.
    if ((await waitingTables(parts)).some(({ isBlocked }) => !isBlocked)) {
      yield* parts.catchUp(false);
    }
    const passed = new Set(
      [...found.keys(), ...await waitingTables(parts)].map(nameOf),
    );
    const due = (await parts.tables())
      .filter((table) => !passed.has(nameOf(table)));
    if (due.length === 0) return;
    for (const table of due) {
      found.set(table, new Tally());
      await comparison.keys(table, only?.get(nameOf(table)) ?? []);
    }
    const whole = due.filter((table) => !only?.has(nameOf(table)));
    for (const table of yield* passSmallTables(parts, whole)) {
      yield* comparison.table(table);
    }
    yield* comparison.settle();
  }
}

/** The waits of the tables that the source still has, with their present names. */
export async function waitingTables(parts: MirrorParts): Promise<StoredWait[]> {
  const waits = await parts.waits();
  if (waits.length === 0) return [];
  return (await parts.tables()).flatMap((table) => {
    const wait = waits.find((each) => idOf(each) === idOf(table));
    return wait ? { ...wait, schema: table.schema, name: table.name } : [];
  });
}

async function keptLines(
  parts: MirrorParts,
  found: Tallies,
): Promise<string[]> {
  const lines: string[] = [];
  for (const [table, { counts }] of found) {
    const all = await parts.kept(table);
    const name = nameOf(table), named = firstOf(all.filter(({ rows }) => rows));
    if (named) lines.push(`rows that ${name} keeps of old partitions${named}`);
    if (counts.extra === 0 || (await parts.present(table))?.length !== 0) {
      continue;
    }
    const unnamed = firstOf(all.filter(({ rows }) => !rows));
    lines.push(
      `extra rows of ${name} may be of old partitions${unnamed}. ` +
        "To let --repair delete all such rows, set old_partitions: remove",
    );
  }
  return lines;
}

function firstOf([first, ...rest]: readonly TableName[]): string {
  const more = rest.length > 0 ? ` and ${rest.length} more` : "";
  return first ? `: ${nameOf(first)}${more}` : "";
}

/** Lets the source send the wrong rows again, and compares them once more. */
async function* repair(
  parts: MirrorParts,
  found: Tallies,
  left: Tallies,
): Events {
  const comparison = new Comparison(parts);
  for (const [table, { repair }] of found) {
    if (repair.kind === "none") continue;
    left.set(table, new Tally());
    yield activity(`repairing ${nameOf(table)}`);
    const keys = repair.kind === "keys" ? repair.keys : undefined;
    const quoted = [table.schema, table.name]
      .map((name) => `"${name.replaceAll('"', '""')}"`).join(".");
    await parts.recopy({ tables: [quoted], ...keys && { keys } });
    yield* parts.catchUp(false);
    if (keys) await comparison.keys(table, keys);
    else yield* comparison.table(table);
    yield* comparison.settle();
  }
}

/** Counts the events. Rows are sent together, and progress only now and then. */
async function* responses(
  events: Events,
  tallies: Tallies,
  namesRows: boolean,
): AsyncGenerator<MessageInit<VerifyResponse>> {
  const rows: MessageInit<VerifiedRow>[] = [];
  let dueMs = systemClock.monotonicMs() + verifyProgressMs;
  for await (const event of events) {
    if (event.kind !== "activity") tallies.get(event.table)!.add(event);
    else if (systemClock.monotonicMs() >= dueMs) {
      dueMs = systemClock.monotonicMs() + verifyProgressMs;
      yield { activity: event.text, rows: rows.splice(0) };
    }
    if (event.kind !== "finding" || !namesRows) continue;
    const { table, label: key, verdict, columns } = event;
    rows.push({ table: nameOf(table), key, verdict, columns });
    if (rows.length >= verifyResponseRows) yield { rows: rows.splice(0) };
  }
  if (rows.length > 0) yield { rows };
}

export function nameOf({ schema, name }: TableName): string {
  return `${schema}.${name}`;
}
