/**
 * The situations that every mirror must pass with records that the test makes. They have the repeats
 * and races that a source rarely shows. A new entry runs for all targets.
 */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { connectorNamed } from "../../../lib/connectors/connectors.ts";
import type { SinkDriver } from "../../../lib/connectors/shared/contract/contract.ts";
import { Changes, unchanged } from "../../integration/mirror/changes.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import type { Copies } from "./mirror_subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (target: DirectMirror) => Promise<void>;

export const changeSituations = {
  /** The records come again from several points, and then one by one on another router. */
  async "repeat from any record"(target): Promise<void> {
    const c = target.changes();
    const records = [
      ...c.start(),
      ...[1, 2, 3].map((id) => c.copied({ id, big: `b${id}` })),
      c.end(),
      c.put({ id: 1, email: "a" }, { unchanged }),
      c.put({ id: 9, email: "never inserted" }, { unchanged }),
      c.move(1, 4),
      c.move(2, 1),
      c.put({ id: 2, big: "new" }),
      c.put({ id: 4, email: "d" }, { unchanged }),
      c.remove(3),
    ];
    const rows = ["1,,b2", "2,,new", "4,d,b1"];
    await using sink = await target.open();
    await sink.write(records.slice(0, 6));
    for (let from = 6; from >= 0; from -= 3) {
      await sink.write(records.slice(from));
      assertEquals(await target.rows(), rows);
    }
    await using late = await target.open();
    for (const record of records) {
      await late.write([record]);
      assertEquals(await target.rows(), rows);
    }
  },

  /** A buffer has records twice if its source has started again. The next batch has the rest of the repeat. */
  async "repeat in the middle of a batch"(target): Promise<void> {
    const c = target.changes();
    await using sink = await target.open();
    await sink.write([...c.start(), c.end()]);
    const announced = c.announce({ hasCopy: true }), put = c.put({ id: 1 });
    const afterPut = [c.remove(1), c.put({ id: 2 })];
    await sink.write([put, ...afterPut, announced, put]);
    await sink.write(afterPut);
    assertEquals(await target.rows("id"), ["2"]);
    const truncate = c.put({}, { op: "truncate" });
    const afterTruncate = [c.put({ id: 3 }), c.put({ id: 4 })];
    await sink.write([truncate, ...afterTruncate, truncate]);
    await sink.write(afterTruncate);
    assertEquals(await target.rows("id"), ["3", "4"]);
  },

  /** A truncate and the end of a copy remove only older rows, also when they come again. */
  async "removal of old rows"(target): Promise<void> {
    const c = target.changes();
    await using sink = await target.open();
    await sink.write([...c.start(), c.end(), c.put({ id: 1 })]);
    const old = [c.put({ id: 2 }), c.put({}, { op: "truncate" })];
    await sink.write([...old, ...[3, 4, 5].map((id) => c.put({ id }))]);
    await sink.write(old);
    assertEquals(await target.rows("id"), ["3", "4", "5"]);
    await sink.write([...c.start(), c.put({ id: 3 }), c.copied({ id: 4 })]);
    assertEquals(await target.rows("id"), ["3", "4", "5"]);
    await sink.write([c.end()]);
    assertEquals(await target.rows("id"), ["3", "4"]);
  },

  /** The source is another server now. Its copy wins, although its positions are lower. */
  async "new origin"(target): Promise<void> {
    const c = target.changes(), next = target.changes("next");
    await using sink = await target.open();
    for (let n = 0; n < 50; n++) c.announce();
    const start = c.start();
    const rest = [1, 2, 3].map((id) => c.put({ id, email: "old" }));
    await sink.write([...start, ...rest, c.remove(3)]);
    await sink.write([
      ...next.start(),
      ...[1, 3].map((id) => next.copied({ id, email: "new" })),
      next.end(),
    ]);
    assertEquals(await target.rows(), ["1,new,", "3,new,"]);
  },

  /** The target has the copy of one origin, and has missed that of the next. */
  async "missed copy of a new origin"(target): Promise<void> {
    const c = target.changes(), next = target.changes("next");
    await using sink = await target.open();
    await sink.write([...c.start(), c.copied({ id: 1 }), c.end()]);
    assertMatch(
      await stopAt(sink, [next.announce({ hasCopy: true })]),
      /has not got the rows that the source has copied.*conveyor recopy/,
    );
  },

  /** The column keeps its values through a new copy, and through changes after a restart. */
  async "dropped column"(target): Promise<void> {
    const c = target.changes();
    await using sink = await target.open();
    await sink.write([...c.start(), c.copied({ id: 1, email: "a" }), c.end()]);
    c.table = { ...c.table, columns: [["id", "bigint"], ["n", "integer"]] };
    await sink.write([
      ...c.start(),
      c.copied({ id: 1, n: 7 }),
      c.copied({ id: 2 ** 40, n: 8 }),
      c.end(),
    ]);
    await using restarted = await target.open();
    await restarted.write([c.put({ id: 1, n: 9 })]);
    assertEquals(await target.rows("id", "email", "n"), [
      "1,a,9",
      `${2 ** 40},,8`,
    ]);
  },

  /** Unlike a dropped column, the field of a function is NULL in a row that lacks it, also after a restart. */
  async "missing field of a function"(target): Promise<void> {
    const c = target.changes();
    await using sink = await target.open();
    const copied = [1, 2].map((id) => ({ id, tag: "x" }));
    const records = [
      ...c.start(),
      ...copied.map((row) => c.copied(row)),
      c.end(),
    ];
    await target.copies.stopsAt?.field?.mend(
      c.table,
      (await assertRejects(() => sink.write(records), Error)).message,
    );
    await sink.write(records);
    await using restarted = await target.open();
    await restarted.write([c.put({ id: 1 })]);
    assertEquals(await target.rows("id", "tag"), ["1,", "2,x"]);
  },

  /** Each row takes the key of its neighbour. The omitted values are more than one read returns. */
  async "large omitted values"(target): Promise<void> {
    const c = target.changes();
    const ids = Array.from({ length: 10 }, (_, id) => id);
    const big = (id: number) => `${id}`.repeat(900_000);
    await using sink = await target.open();
    await sink.write([
      ...c.start(),
      ...ids.map((id) => c.put({ id: id + 1, big: big(id) })),
    ]);
    await sink.write(ids.map((id) => c.move(id + 1, id)));
    const rows = await target.rows();
    assertEquals(
      rows.map((row, id) => row === `${id},,${big(id)}`),
      ids.map(() => true),
    );
  },

  /** The rules of `apply` hold for a running stage too, as a table can appear later. */
  async "owner of a later table"(target): Promise<void> {
    const c = target.changes();
    const records = [...c.start(), c.copied({ id: 1 }), c.end()];
    const replacing = { replace_rows: true };
    await target.copies.occupy(c.table);
    await using careful = await target.open();
    assertMatch(await stopAt(careful, records), /replace_rows: true/);
    assertEquals(await target.rows("id"), ["9"]);
    await using sink = await target.open(replacing);
    await sink.write(records);
    await using rival = await target.open(replacing, "rival");
    assertMatch(
      await stopAt(rival, [...c.start(), c.end()]),
      /keeps the copy of|copy of another stage/,
    );
    assertEquals(await target.rows("id"), ["1"]);
  },

  /** A service before the mirror has dropped the metadata. No record becomes a dead letter. */
  async "record without a position"(target): Promise<void> {
    await using sink = await target.open();
    assertMatch(await stopAt(sink, ["{}"]), /keep the metadata/);
  },
} satisfies { readonly [name: string]: Situation };

/** The driver of a mirror with one table, without a router. */
export class DirectMirror {
  constructor(readonly trial: Trial, readonly copies: Copies) {}

  changes(origin?: string): Changes {
    return new Changes(this.trial.name, origin);
  }

  async open(more = {}, pipelineId = this.trial.id): Promise<DirectSink> {
    const spec = connectorNamed(this.trial.connector)!.sink!;
    const { driver } = await spec.loadMirror!();
    return await openSink(
      driver as SinkDriver<unknown>,
      optionsOf(spec, { ...this.copies.options, mirror: true, ...more }),
      stageOf(pipelineId),
    );
  }

  /** The sorted rows, with commas between their values. The default for `columns` is the first columns of `changes`. */
  async rows(...columns: readonly string[]): Promise<string[]> {
    const { table } = this.changes();
    const rows = await this.copies.read(
      table,
      columns.length > 0 ? columns : table.columns.map(([name]) => name),
    );
    return rows.map((row) => row.join()).sort();
  }
}

/** Returns the reason why the mirror stops at these records. */
async function stopAt(
  sink: DirectSink,
  records: Parameters<DirectSink["write"]>[0],
): Promise<string> {
  return (await assertRejects(() => sink.write(records), Error)).message;
}
