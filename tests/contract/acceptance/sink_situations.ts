/** The situations that every sink must pass. A new entry runs for all sinks. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { readPipelines } from "../../../lib/pipelines/files/pipeline_file.ts";
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import type { MessageInit } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { bytesOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { assertRows, awkwardRows, numberOf, oddRows, rowsTo } from "./rows.ts";
import { assertQuotesHidden, assertSecretsHidden } from "./secrets.ts";
import { needed, type Target } from "./subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (trial: Trial, target: Target) => Promise<void>;

/** Many batches from few records, and no wait of seconds for a full file or object. */
const batch = { max_records: 50, linger: "20ms" };

export const sinkSituations = {
  /** The outage outlasts the stage's attempts. Records wait without an ack, and none is given up. */
  async outage(trial, target): Promise<void> {
    const rows = rowsTo(300);
    const records = recordsOf(target, rows);
    await trial.apply(target.options, {
      batch,
      retry: { max_attempts: 1, attempt_timeout: "5s" },
    });
    await trial.push(records.slice(0, 100));
    const isAcked = await trial.during(needed(target, "outage"), async () => {
      const isAcked = trial.begin(trial.push(records.slice(100)));
      await trial.reported();
      await trial.until(async () =>
        Object.values(await trial.stages()).some(({ errors }) => errors > 0n)
      );
      assert(!isAcked(), "no ack comes while the server is down");
      return isAcked;
    });
    await trial.until(isAcked);
    await trial.until(async () => (await target.read()).includes(rows.at(-1)!));
    assertRows([...new Set(await target.read())].sort(), rows.toSorted());
    await trial.until(async () => await trial.trouble() === "");
  },

  /** The bad record becomes a dead letter with the reason. The rest of its batch is stored once. */
  async "bad record"(trial, target): Promise<void> {
    const { record, reason } = needed(target, "bad");
    const rows = rowsTo(80);
    await trial.apply(target.options, { batch });
    await trial.push(recordsOf(target, rows).toSpliced(17, 0, record));
    await assertStored(trial, target, rows);
    const letters = await trial.takeDeadLetters();
    assertEquals(letters.map((letter) => letter.record!.payload.toHex()), [
      record.payload!.toHex(),
    ]);
    assertMatch(letters[0]!.errorMessage, reason);
  },

  /** The row waits with those behind it, as the server may be at fault. `on_error: dead_letter` frees them. */
  async "unknown failure"(trial, target): Promise<void> {
    const { row, reason, options } = needed(target, "unexplained");
    const rows = rowsTo(80);
    const [first, ...others] = recordsOf(target, [row, ...rows]);
    const stage = { batch, retry: { max_attempts: 2, max_backoff: "200ms" } };
    const apply = (more = {}) =>
      trial.apply({ ...target.options, ...options }, { ...stage, ...more });
    await apply();
    const isAcked = trial.begin(trial.push([first!]));
    await trial.until(async () => (await trial.stages())["out"]!.errors > 6n);
    assert(!isAcked(), "the row waits");
    const areAcked = trial.begin(trial.push(others));
    await apply({ on_error: "dead_letter" });
    await trial.until(areAcked);
    await trial.until(isAcked);
    await assertStored(trial, target, rows);
    const letters = await trial.takeDeadLetters();
    assertEquals(letters.map(({ record }) => record!.payload.toHex()), [
      first!.payload!.toHex(),
    ]);
    assertMatch(letters[0]!.errorMessage, reason);
  },

  /** A batch comes again under new numbers. An equal payload with another key is no repeat. */
  async repeat(trial, target): Promise<void> {
    const rows = rowsTo(batch.max_records);
    await trial.apply(target.options, { batch });
    for (const keys of ["first", "first", "other"]) {
      await trial.push(recordsOf(target, rows, keys));
    }
    const repeated = target.repeats === "kept" ? rows : [];
    await assertStored(trial, target, [...rows, ...repeated, ...rows]);
    const keys = await target.keys?.();
    if (keys) assertEquals(new Set(keys).size, 2 * rows.length);
  },

  /** Two stages and a second pipeline bring each record to one target. None is taken for a repeat. */
  async "shared target"(trial, target): Promise<void> {
    const rows = rowsTo(5);
    const connector = { [trial.connector]: target.options };
    const pipeline = (id: string, sinks: readonly string[]) =>
      readPipelines(
        id,
        JSON.stringify({
          id,
          enabled: true,
          stages: [
            { id: "in", source: trial.id },
            ...sinks.map((id) => ({ id, connector, batch })),
          ],
          edges: sinks.map((id) => `in -> ${id}`),
        }),
      )[0]!.config;
    const second = `${trial.id}b`;
    await trial.admin.putPipeline(pipeline(trial.id, ["out", "other"]));
    await trial.admin.putPipeline(pipeline(second, ["out"]));
    trial.stack.defer(async () =>
      void await trial.admin.deletePipeline(second, true)
    );
    await trial.push(recordsOf(target, rows));
    await assertStored(trial, target, [...rows, ...rows, ...rows]);
    const keys = await target.keys?.();
    if (keys) assertEquals(new Set(keys).size, 3 * rows.length);
  },

  async order(trial, target): Promise<void> {
    const rows = rowsTo(500);
    await trial.apply(target.options, { batch });
    await trial.push(recordsOf(target, rows));
    assertRows(await stored(trial, target, rows.length), rows);
  },

  /** Four lanes write at the same time. */
  async "order of each key"(trial, target): Promise<void> {
    const rows = rowsTo(500);
    const keyOf = (row: string): number => numberOf(row) % 7;
    const byKey = (a: string, b: string): number => keyOf(a) - keyOf(b);
    await trial.apply(target.options, { batch, parallelism: 4 });
    await trial.push(
      recordsOf(target, rows).map((record, at) => ({
        ...record,
        key: bytesOf(`clé ${keyOf(rows[at]!)}`),
      })),
    );
    assertRows(
      (await stored(trial, target, rows.length)).toSorted(byKey),
      rows.toSorted(byKey),
    );
  },

  /** Each value is read back unchanged. If the target cannot hold it, it is a dead letter. */
  async "odd values"(trial, target): Promise<void> {
    await trial.apply(target.options, { batch });
    await trial.push(recordsOf(target, [...awkwardRows, ...oddRows]));
    const refused = (await trial.takeDeadLetters()).map(({ record }) =>
      textOf(record!.payload)
    );
    assertEquals(refused.filter((row) => !awkwardRows.includes(row)), []);
    await assertStored(trial, target, [
      ...awkwardRows.filter((row) => !refused.includes(row)),
      ...oddRows,
    ]);
  },

  /** A tombstone of Kafka arrives as one, or is a dead letter. It never becomes an empty value. */
  async tombstone(trial, target): Promise<void> {
    const rows = rowsTo(2), metadata = { "kafka.tombstone": "true" };
    await trial.apply(target.options, { batch });
    await trial.push(
      recordsOf(target, rows).toSpliced(1, 0, { key: bytesOf("7"), metadata }),
    );
    if (target.tombstones) return assertEquals(await target.tombstones(), 1);
    await assertStored(trial, target, rows);
    const letters = await trial.takeDeadLetters();
    assertEquals(letters.map(({ record }) => textOf(record!.key)), ["7"]);
    assertMatch(letters[0]!.errorMessage, /is a delete \(a tombstone/);
  },

  /** The records give one letter of the target's name. A sink without such an option refuses a placeholder. */
  async placeholders(trial, target): Promise<void> {
    const { fields } = connectorNamed(trial.connector)!.sink!.options.type;
    const given = target.options as Readonly<globalThis.Record<string, string>>;
    const takers = Object.keys(fields)
      .filter((name) => fields[name]!.type.placeholders);
    const option = takers.find((name) => given[name]) ?? takers[0] ??
      Object.keys(fields).find((name) => fields[name]!.type.kind === "text");
    if (option === undefined) return;
    const [, start, letter, end] = /^(.*?)(\w)([^/]*)$/
      .exec(given[option] ?? "a")!;
    const apply = (placeholder: string) =>
      trial.apply({ ...given, [option]: start + placeholder + end }, { batch });
    await assertRejects(() => apply("{{letter}}"), Error, "found {{letter}}");
    if (takers.length === 0) return;
    // The default subject of a registry is made of the name.
    if (given["registry"]) {
      return void await assertRejects(
        () => apply("{{key}}"),
        Error,
        '"subject"',
      );
    }
    await apply("{{metadata.letter}}");
    const rows = rowsTo(80), metadata = { letter: letter! };
    await trial.push(
      recordsOf(target, rows)
        .map((record, at) => at === 17 ? record : { ...record, metadata }),
    );
    await assertStored(trial, target, rows.toSpliced(17, 1));
    const letters = await trial.takeDeadLetters();
    assertEquals(letters.length, 1);
    assertMatch(letters[0]!.errorMessage, /needs "metadata.letter"/);
  },

  async "hidden secrets"(trial, target): Promise<void> {
    const [first, second] = recordsOf(target, rowsTo(2));
    await assertSecretsHidden(trial, target, async (options) => {
      await trial.apply(options, { batch, retry: { attempt_timeout: "5s" } });
      await trial.push([first!]);
      await assertStored(trial, target, rowsTo(1));
      const [isAcked, trouble] = await trial.during(
        needed(target, "outage"),
        async () =>
          [trial.begin(trial.push([second!])), await trial.reported()] as const,
      );
      await trial.until(isAcked);
      return trouble;
    });
    // The record is rejected when the pipeline is deleted.
    const push = () => trial.begin(trial.push([first!]).catch(() => {}));
    await assertQuotesHidden(trial, target, push);
  },
} satisfies { readonly [name: string]: Situation };

export function recordsOf(
  { payloadOf = bytesOf }: Target,
  rows: readonly string[],
  keys = "key",
): MessageInit<Record>[] {
  return rows.map((row, at) => ({
    id: { idempotencyKey: bytesOf(`${keys} ${at}`) },
    payload: payloadOf(row),
  }));
}

/** Reads the target after the acks. The rows must be there already, unless the target lags. */
async function stored(
  trial: Trial,
  target: Target,
  count: number,
): Promise<readonly string[]> {
  if (target.lags) {
    await trial.until(async () => (await target.read()).length >= count);
  }
  return await target.read();
}

/** The target has exactly these rows, in any order. */
export async function assertStored(
  trial: Trial,
  target: Target,
  rows: readonly string[],
): Promise<void> {
  assertRows(
    (await stored(trial, target, rows.length)).toSorted(),
    rows.toSorted(),
  );
}
