/** The situations that every source must pass. A new entry runs for all sources. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import type { CursorRecord } from "../../../lib/sdk/cursors/cursor_record.ts";
import { creditWindowRecords } from "../../../lib/core/limits.ts";
import {
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { assertEnds } from "./end_of_input.ts";
import { assertGapsReported } from "./gaps.ts";
import { assertLag, lagRows } from "./lag.ts";
import { assertResetToTime } from "./reset_to_time.ts";
import { assertRows, chunksOf, rowsTo } from "./rows.ts";
import { assertQuotesHidden, assertSecretsHidden } from "./secrets.ts";
import { needed, type Origin, type Plan } from "./subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (
  trial: Trial,
  open: (plan: Plan) => Promise<Origin>,
) => Promise<void>;

export const sourceSituations = {
  /** A new reader continues after each record, inside and between transactions, batches or objects. */
  async "resume at any cursor"(trial, open): Promise<void> {
    const rows = rowsTo(9);
    const origin = await open({ rows: rows.length });
    const reading = readAfter(trial, origin, undefined, rows.length);
    trial.begin(reading);
    for (const chunk of chunksOf(rows, 4)) {
      await (origin.putWithoutRouter ?? origin.put)(chunk);
    }
    const all = await reading;
    assertRows(
      all.flatMap(({ payload }) => trial.receiver.rowsIn(payload!)),
      rows,
    );
    // A cursor may also describe what the reader has seen ahead, so cursors are not compared.
    const content = (record: CursorRecord) => ({
      ...record,
      cursor: "",
      id: record.id?.idempotencyKey,
    });
    for (let at = 1; at < all.length; at++) {
      const rest = await readAfter(
        trial,
        origin,
        all[at - 1]!.cursor,
        all.length - at,
      );
      assertEquals(
        rest.map(content),
        all.slice(at).map(content),
        `after record ${at}`,
      );
    }
  },

  "reset to a time": assertResetToTime,

  /** The router dies with some records settled, some at the sink, and some in its memory. */
  async kill(trial, open): Promise<void> {
    const { receiver, router } = trial;
    const rows = rowsTo(3_000);
    const origin = await open({ rows: rows.length });
    receiver.limit = 0;
    await trial.apply(origin.options, { batch: { max_records: 300 } });
    const isPut = trial.begin(origin.put(rows));
    await trial.until(() => receiver.held > 0);
    // The first new cursor can be from before the first record. The second one cannot.
    for (const limit of [600, 1_500]) {
      const before = await trial.storedCursor();
      receiver.limit = limit;
      await trial.until(() =>
        receiver.rows.length >= limit && receiver.held > 0
      );
      await trial.until(async () =>
        origin.listens || await trial.storedCursor() !== before
      );
    }
    await router.restart();
    receiver.limit = Infinity;
    await trial.until(isPut);
    await assertAtLeastOnce(trial, origin, rows);
    assertEquals(
      receiver.rows.lastIndexOf(rows[0]!),
      0,
      "the source does not start at the beginning",
    );
  },

  /** The server goes away under a read. The status says so until the source continues by itself. */
  async outage(trial, open): Promise<void> {
    const { receiver } = trial;
    const rows = rowsTo(3_000);
    const origin = await open({ rows: rows.length });
    receiver.limit = 1_000;
    await trial.apply(origin.options, { batch: { max_records: 300 } });
    await origin.put(rows.slice(0, 2_000));
    await trial.until(() => receiver.held > 0);
    await trial.during(needed(origin, "outage"), () => {
      receiver.limit = Infinity;
      return trial.reported();
    });
    await origin.put(rows.slice(2_000));
    await assertAtLeastOnce(trial, origin, rows);
    await trial.until(async () => await trial.trouble() === "");
  },

  /** The sink stops, and then is slow. The backlog stays at the origin, and nothing is repeated. */
  async "held back"(trial, open): Promise<void> {
    const { receiver } = trial;
    const rows = rowsTo(1.5 * creditWindowRecords);
    const origin = await open({ rows: rows.length });
    receiver.limit = 0;
    await trial.apply(origin.options);
    const isPut = trial.begin(origin.put(rows));
    await trial.until(() => receiver.held > 0);
    if (!origin.listens) {
      await trial.until(async () =>
        isPut() && await inFlight(trial) >= creditWindowRecords / 4
      );
    }
    let most = 0;
    receiver.beforeAnswer = async () => {
      most = Math.max(most, await inFlight(trial));
    };
    receiver.limit = Infinity;
    await trial.until(isPut);
    // A sender gets its answer only after the sink has the records.
    if (origin.listens) assertRows(receiver.rows, rows);
    await assertOnce(trial, rows);
    assert(
      most <= 1.25 * creditWindowRecords,
      `${most} records were in flight`,
    );
  },

  /** The status has the server's figure, also while the source is held back. `offsets` has words. */
  async lag(trial, open): Promise<void> {
    await assertLag(trial, await open({ rows: lagRows }));
  },

  /** One of 64 partitions has all records. It gets the budget that the others do not use. */
  async "busy partition"(trial, open): Promise<void> {
    const rows = rowsTo(creditWindowRecords / 2);
    const origin = await open({ rows: rows.length, partitions: 64 });
    trial.receiver.limit = 0;
    await trial.apply(origin.options);
    await origin.put(rows);
    await trial.until(async () => await inFlight(trial) >= rows.length / 2);
    trial.receiver.limit = Infinity;
    await assertOnce(trial, rows);
  },

  /** Each run of `once` ends by itself with all new rows, and leaves nothing behind. A port is refused. */
  "end of input": assertEnds,

  /** The server loses unread rows twice: with `on_gap: continue`, and with `stop`. */
  async gap(trial, open): Promise<void> {
    await assertGapsReported(trial, await open({ rows: 10 }));
  },

  /** `delete` removes what the source has created, and keeps its cursor. That is no gap. */
  async "applied again"(trial, open): Promise<void> {
    const { admin, receiver, id } = trial;
    const origin = await open({ rows: 2 });
    for (const row of rowsTo(2)) {
      if (await admin.getPipeline(id)) {
        await admin.drainPipeline(id);
        await trial.until(async () =>
          (await admin.metrics()).conveyor_pulls === 0
        );
        await admin.deletePipeline(id, true);
      }
      await trial.apply(origin.options);
      await origin.put([row]);
      await trial.until(() => receiver.rows.includes(row));
      await trial.until(async () =>
        origin.listens || await trial.storedCursor() !== undefined
      );
    }
  },

  /** A cut row is a dead letter at the source, with its place and its bytes. The others arrive. */
  async "unreadable input"(trial, open): Promise<void> {
    const rows = rowsTo(5);
    const cut = rows[2]!.slice(0, 12);
    const origin = await open({ rows: rows.length });
    await trial.apply(origin.options);
    await origin.put(rows.with(2, cut));
    await assertOnce(trial, rows.toSpliced(2, 1));
    await trial.until(async () =>
      (await trial.stages())["in"]!.recordsDeadLettered > 0n
    );
    const letters = await trial.takeDeadLetters();
    const { line = 3, reason = /\.jsonl": line 3 is not JSON/ } =
      origin.unreadable ?? {};
    assertEquals(
      letters.map((
        { stageId, record },
      ) => [stageId, record!.metadata["line"], textOf(record!.payload)]),
      [["in", `${line}`, cut]],
    );
    assertMatch(letters[0]!.errorMessage, reason);
  },

  async "hidden secrets"(trial, open): Promise<void> {
    const rows = rowsTo(3);
    const origin = await open({ rows: rows.length });
    await assertSecretsHidden(trial, origin, async (options) => {
      await trial.apply(options);
      await origin.put(rows);
      await assertOnce(trial, rows);
      return origin.outage
        ? await trial.during(origin.outage, () => trial.reported())
        : "";
    });
    await assertQuotesHidden(trial, origin);
  },
} satisfies { readonly [name: string]: Situation };

async function assertOnce(
  trial: Trial,
  rows: readonly string[],
): Promise<void> {
  const { receiver } = trial;
  await trial.until(() => receiver.rows.includes(rows.at(-1)!));
  assertRows(receiver.rows, rows);
  receiver.assertDistinctKeys();
}

/** All rows arrive in order, and a repeat has the idempotency key of its first copy. */
async function assertAtLeastOnce(
  trial: Trial,
  origin: Origin,
  rows: readonly string[],
): Promise<void> {
  const { receiver } = trial;
  await trial.until(() => receiver.rows.includes(rows.at(-1)!));
  assertRows([...new Set(receiver.rows)], rows);
  receiver.assertDistinctKeys();
  if (!origin.newKeys) receiver.assertStableKeys();
}

async function inFlight(trial: Trial): Promise<number> {
  return Object.values(await trial.stages())
    .reduce((sum, { recordsBuffered }) => sum + Number(recordsBuffered), 0);
}

/** Calls the driver directly, because a router stores only a few of the cursors. */
async function readAfter(
  { connector, router }: Trial,
  origin: Origin,
  cursor: string | undefined,
  count: number,
): Promise<CursorRecord[]> {
  const spec = connectorNamed(connector)!.source!;
  const { driver } = await spec.load();
  const options = optionsOf(spec, origin.options);
  const stage = { ...stageOf(), dataDir: `${router.folder}/data` };
  const reader = await driver.open(options, stage) as Reader;
  try {
    await using reading = new Reading(reader, cursor);
    return await reading.take(count);
  } finally {
    await reader.close?.();
  }
}
