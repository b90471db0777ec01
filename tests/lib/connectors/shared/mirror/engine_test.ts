/** The rules of the engine, on a target that only writes down what arrives. */
import { assertEquals, assertRejects } from "@std/assert";
import { nextTurn } from "../../../../../lib/base/pause.ts";
import {
  RowReader,
  withFields,
} from "../../../../../lib/connectors/shared/mirror/changes/rows.ts";
import type { ChangeCursor } from "../../../../../lib/connectors/shared/mirror/cursor.ts";
import { MirrorEngine } from "../../../../../lib/connectors/shared/mirror/engine.ts";
import { MirrorSession } from "../../../../../lib/connectors/shared/mirror/session.ts";
import type {
  MirrorTarget,
  TableCopy,
  TableWriter,
} from "../../../../../lib/connectors/shared/mirror/target.ts";
import type { Record } from "../../../../../proto/messages/common.ts";
import { Changes, Tables } from "../../../../integration/mirror/changes.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import { stageOf } from "../../../../fixtures/drivers/direct_stage.ts";

class Journal implements MirrorTarget {
  readonly serverName = "the journal";
  readonly sharedWayOut = "";
  readonly lines: string[] = [];
  /** What the target says about each table, if it is not sound. */
  readonly faults = new Map<string, Partial<TableCopy>>();
  position = "";
  finds = 0;
  lanes = 1;

  labelOf = ({ name }: { name: string }): string => name;
  check = (): Promise<void> => Promise.resolve();
  close = (): void => {};
  hasPassed = (changes: ChangeCursor) => changes.isBefore(this.position);

  async write(changes: ChangeCursor, apply: () => Promise<void>) {
    const { origin } = changes.table;
    await apply();
    this.lines.push(`commit ${origin}`);
  }

  find({ name }: { name: string }): Promise<TableCopy> {
    const note = (what: string) => () => {
      this.lines.push(`${what} ${name}`);
      return Promise.resolve();
    };
    this.finds++;
    return Promise.resolve({
      isStale: false,
      isOwn: true,
      otherOwner: undefined,
      foreignRows: () => undefined,
      loss: () => undefined,
      fit: note("fit"),
      beginCopy: note("copy"),
      sweep: note("sweep"),
      open: (changes) => this.#open(changes, note("truncate")),
      ...this.faults.get(name),
    });
  }

  #open(
    { batch, table }: ChangeCursor,
    truncate: () => Promise<void>,
  ): TableWriter {
    const rows: string[] = [];
    const writer: TableWriter & { reader: RowReader } = {
      reader: new RowReader(batch, table),
      truncate,
      add: () => {
        const { reader } = writer;
        const texts = reader.names.map((_, n) =>
          reader.textAt(reader.after, n)
        );
        rows.push(`${table.name} ${texts.filter(Boolean)}`);
      },
      addField: (name) => {
        writer.reader = new RowReader(batch, table = withFields(table, [name]));
      },
      flush: () => Promise.resolve(void this.lines.push(...rows)),
    };
    return writer;
  }
}

/** With `accepts`, an operator has asked for a new copy. */
function trial({ accepts = false, replace_rows = false } = {}) {
  const target = new Journal();
  const gapIds = new Set<string>();
  const gaps = {
    keep: ({ id }: { id: string }) => Promise.resolve(void gapIds.add(id)),
    pass: () => Promise.resolve(),
  };
  const memory = {
    loads: 0,
    load: (name: string) =>
      Promise.resolve(void (name === "history" && memory.loads++)),
    saved: [] as string[],
    save: (name: string) => Promise.resolve(void memory.saved.push(name)),
  };
  const stage = { ...stageOf("shop"), memory, ...accepts && { gaps } };
  const session = new MirrorSession({ mirror: true, replace_rows }, stage);
  const engine = new MirrorEngine(session, target);
  const write = async (...records: Partial<Record>[]): Promise<string[]> => {
    await engine.write(batchOf(records), 1_000);
    return target.lines.splice(0);
  };
  return { target, memory, gapIds, write };
}

Deno.test("MirrorEngine writes the rows before a notice, a new description or a new origin", async () => {
  const { write } = trial(), a = new Changes("a");
  const first = [...a.start(), a.copied({ id: 1 }), a.end(), a.put({ id: 2 })];
  a.table = { ...a.table, columns: [["id", "bigint"]] };
  const other = new Changes("b", "second");
  assertEquals(
    await write(
      ...first,
      a.put({ id: 3, added: "x" }),
      other.put({ id: 4 }, { op: "truncate" }),
    ),
    ["fit a", "copy a", "a 1", "sweep a", "a 2", "a 3,x", "commit first"]
      .concat("truncate b", "commit second"),
  );
});

Deno.test("MirrorEngine finds a table once for many batches, and of repeats follows only announcements", async () => {
  const { target, write } = trial(), a = new Changes("a");
  const old = [...a.start(), a.put({ id: 1 })], last = a.put({ id: 2 });
  await write(old[2]!);
  await write(last);
  assertEquals(target.finds, 1);
  target.position = last.metadata!["conveyor.position"]!;
  assertEquals(await write(...old, last), ["fit a", "a 2", "commit first"]);
});

Deno.test("MirrorEngine loads the history once for each batch that announces tables", async () => {
  const { memory, write } = trial();
  const tables = ["a", "b", "c"].map((name) => new Changes(name));
  for (const loads of [1, 2]) {
    await write(...tables.map((each) => each.announce()));
    await write(...tables.map((each) => each.put({ id: 1 })));
    assertEquals(memory.loads, loads);
  }
});

Deno.test("MirrorEngine stops at a loss, and once it is accepted skips that table until its new copy", async () => {
  const a = new Changes("a"), b = new Changes("b");
  const records = [
    a.put({ id: 1 }),
    b.put({ id: 2 }),
    a.announce({ hasCopy: true }),
    a.end(),
    a.announce(),
  ];
  const stopping = trial(), accepting = trial({ accepts: true });
  for (const { target } of [stopping, accepting]) {
    target.faults.set("a", { loss: () => "It is gone" });
  }
  await assertRejects(
    () => stopping.write(...records),
    Error,
    'table "public.a". It is gone. Run: conveyor recopy shop',
  );
  assertEquals(await accepting.write(...records), [
    "b 2",
    "fit a",
    "commit first",
  ]);
});

Deno.test("MirrorEngine replaces foreign rows if it may, but never the copy of another mirror", async () => {
  const careful = trial(), replacing = trial({ replace_rows: true });
  for (const { target, write } of [careful, replacing]) {
    target.faults.set("full", { foreignRows: () => "It has rows" })
      .set("taken", { otherOwner: "It is taken", loss: () => "It is gone" });
    const row = new Changes("taken").put({ id: 1 });
    await assertRejects(() => write(row), Error, "It is taken");
  }
  const notice = new Changes("full").announce();
  await assertRejects(() => careful.write(notice), Error, "It has rows");
  assertEquals(await replacing.write(notice), ["fit full", "commit first"]);
});

Deno.test("MirrorEngine finds no second gap if a batch comes again after its new copy has begun", async () => {
  for (const lanes of [1, 2]) {
    const { target, gapIds, write } = trial({ accepts: true });
    const a = new Changes("a"), b = new Changes("b");
    target.lanes = lanes;
    target.faults.set("b", { loss: () => "It is gone" });
    const batch = [b.put({ id: 1 }), a.put({ id: 2 }), ...a.start()];
    await write(...batch);
    await write(...batch);
    assertEquals([...gapIds], ["first/"]);
    for (const id of [3, 4, 5]) b.put({ id });
    await write(b.put({ id: 6 }));
    assertEquals(gapIds.size, 2, "a loss after the start of the copy is new");
  }
});

Deno.test("MirrorEngine lets other lanes pass a slow table, and keeps the order of each table", async () => {
  const { target, memory, write } = trial(), tables = new Tables("public", 3);
  const passed = Promise.withResolvers<void>();
  target.lanes = 2;
  target.faults.set("t0", { fit: () => passed.promise })
    .set("t2", { sweep: () => Promise.resolve(passed.resolve()) });
  const lines = await write(
    ...tables.copy([1]),
    new Changes("other", "second").put({ id: 2 }),
  );
  assertEquals(lines, [
    ...["fit t1", "fit t1", "copy t1", "t1 1", "sweep t1"],
    ...["fit t2", "fit t2", "copy t2", "t2 1"],
    ...["copy t0", "t0 1", "sweep t0"],
    ...["commit first", "other 2", "commit second"],
  ]);
  assertEquals(memory.saved, ["history"]);
});

Deno.test("MirrorEngine ends all lanes before a migration, and before it throws the first error", async () => {
  const { target, write } = trial(), tables = new Tables("public", 2);
  const [a, b] = tables.all as [Changes, Changes];
  const details = [{ id: "1" }, { id: "2" }, { id: "3" }];
  target.lanes = 2;
  const before = tables.each((
    it,
  ) => [it.announce({ details }), it.put({ id: 1 })]);
  b.table = { ...b.table, columns: b.table.columns.slice(0, 2) };
  const migration = b.announce({ details: details.slice(0, 2) });
  a.skipTo(b);
  assertEquals(await write(...before, migration, a.put({ id: 2 })), [
    ...["fit t0", "fit t1", "t0 1", "t1 1", "commit first"],
    ...["fit t1", "t0 2", "commit first"],
  ]);

  target.faults.set("t1", { otherOwner: "The second is taken" }).set("t0", {
    fit: () => nextTurn().then(() => Promise.reject(new Error("The first"))),
  });
  const announced = tables.each((it) => [it.announce()]);
  await assertRejects(() => write(...announced), Error, "The first");
});

Deno.test("MirrorEngine gives new tables one write, and stores the starts of their copies at once", async () => {
  const { memory, write } = trial();
  const details = [{ id: "1" }, { id: "2" }, { id: "3" }];
  const a = new Changes("a"), b = new Changes("b", "first", 10n);
  const announced = [a, b].map((each) => each.announce({ details }));
  assertEquals(await write(...announced, a.start()[1]!, b.start()[1]!), [
    ...["fit a", "fit b", "copy a", "copy b"],
    "commit first",
  ]);
  assertEquals(memory.saved.map((name) => name.split("-")[0]).sort(), [
    ...["history", "name", "name", "table", "table"],
  ]);
});

Deno.test("MirrorEngine finds a new gap after a copy whose start only the target had before a crash", async () => {
  const { target, gapIds, write } = trial({ accepts: true });
  const a = new Changes("a"), [, begun] = a.start(), row = a.put({ id: 1 });
  target.position = row.metadata!["conveyor.position"]!;
  target.faults.set("a", { loss: () => "It is gone" });
  await write(begun!, row);
  assertEquals([...gapIds], [`first/${begun!.metadata!["conveyor.position"]}`]);
});
