/** Migrations through the writer of a mirror, on a target that only writes down what arrives. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import type {
  Recopy,
  Writer,
} from "../../../../../../lib/connectors/shared/contract/contract.ts";
import { RowReader } from "../../../../../../lib/connectors/shared/mirror/changes/rows.ts";
import type { StoredWait } from "../../../../../../lib/connectors/shared/mirror/copy_report.ts";
import { confirmationName } from "../../../../../../lib/connectors/shared/mirror/waits.ts";
import { TableWait } from "../../../../../../lib/connectors/shared/mirror/stops.ts";
import type { MirrorTarget } from "../../../../../../lib/connectors/shared/mirror/target.ts";
import type { Part } from "../../../../../../lib/connectors/shared/mirror/whole/pending_transaction.ts";
import { mirrorWriter } from "../../../../../../lib/connectors/shared/mirror/writer.ts";
import type { Record } from "../../../../../../proto/messages/common.ts";
import { Changes } from "../../../../../integration/mirror/changes.ts";
import { batchOf } from "../../../../../fixtures/drivers/batches.ts";
import { stageOf } from "../../../../../fixtures/drivers/direct_stage.ts";
import { until } from "../../../../../fixtures/time/until.ts";

class Trial implements AsyncDisposable {
  readonly texts = new Map<string, string>();
  /** What the target does in place of a line. */
  readonly answers = new Map<string, Error | "copy">();
  isDirect = true;
  lanes = 1;
  /** Each new connection runs its batch again. */
  connections = 0;
  /** If set, the target keeps unfinished transactions here. */
  kept: Part[] | undefined;
  readonly changes = new Changes("");
  readonly #lines: string[] = [];
  #writer: Writer | undefined;

  /** `columns` has a word for each id, and `-` for a dropped column. */
  notice(
    id: string,
    name: string,
    columns: string,
    hasCopy = true,
  ): Partial<Record> {
    const changes = this.changes, words = columns.split(" ");
    changes.table = {
      ...{ ...changes.table, id, name },
      columns: words.flatMap((word) =>
        word === "-" ? [] : [[word, "text"] as const]
      ),
    };
    const details = words.flatMap((word, n) =>
      word === "-" ? [] : { id: `${n}` }
    );
    return changes.announce({ details, hasCopy });
  }

  /** A change of the table of the last notice. */
  row(): Partial<Record> {
    return this.changes.put({ id: 1 });
  }

  /** Each batch gets a new writer, as on another router. */
  async write(...records: Partial<Record>[]): Promise<string> {
    await this.#writer?.close?.();
    this.#lines.length = 0;
    const stage = {
      ...stageOf("shop"),
      memory: {
        load: (name: string) => Promise.resolve(this.texts.get(name)),
        save: (name: string, text: string) =>
          Promise.resolve(void this.texts.set(name, text)),
      },
      feed: {
        typeRules: () => Promise.resolve(new Map()),
        isDirect: () => Promise.resolve(this.isDirect),
        recopy: ({ table }: Recopy) =>
          this.#note(`ask ${table!.name}`).then(() => []),
      },
    };
    this.#writer = mirrorWriter(
      { mirror: true, replace_rows: false },
      stage,
      () => this.#target(),
    );
    const call = {
      signal: new AbortController().signal,
      timeoutMs: 5_000,
      deadlineMs: Infinity,
    };
    await this.#writer.write(batchOf(records), call);
    return this.#lines.join(", ");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writer?.close?.();
  }

  #note(line: string): Promise<"copy" | undefined> {
    const answer = this.answers.get(line);
    if (answer instanceof Error) return Promise.reject(answer);
    this.#lines.push(line);
    return Promise.resolve(answer);
  }

  get lines(): readonly string[] {
    return this.#lines;
  }

  get waits(): StoredWait[] {
    return JSON.parse(this.texts.get("waits")!);
  }

  #target(): MirrorTarget {
    assert(++this.connections < 100, "the batch runs again and again");
    const nothing = () => Promise.resolve(), { kept } = this;
    return {
      ...kept && {
        pendingTransaction: {
          isFenced: false,
          lastNote: () => Promise.resolve(kept.at(-1)?.note),
          read: (number) => Promise.resolve(kept[number]),
          put: async (part, work) => {
            await work?.();
            kept.splice(part.number, Infinity, part);
          },
          atomically: (work) => work(),
        },
      },
      ...{
        serverName: "",
        sharedWayOut: "",
        lanes: this.lanes,
        labelOf: ({ name }) => name,
        check: nothing,
        close: nothing,
      },
      write: (_, apply) => apply().then(() => void this.#note("commit")),
      migrate: async ({ table }, step) =>
        await this.#note(
          `${step.kind} ${
            step.kind === "rename table" ? `${step.from.name.slice(0, 5)}>` : ""
          }${table.name}`,
        ) ?? "done",
      find: ({ name }) =>
        Promise.resolve({
          ...{
            isStale: false,
            isOwn: true,
            otherOwner: undefined,
            sweep: nothing,
          },
          ...{ foreignRows: () => undefined, loss: () => undefined },
          fit: () => this.#note(`fit ${name}`),
          open: ({ batch, table }) => ({
            ...{ truncate: nothing, addField: nothing, flush: nothing },
            reader: new RowReader(batch, table),
            add: () => this.#note(`row ${name}`).then(nothing),
          }),
        }),
    };
  }
}

Deno.test("Migrator commits before the steps, repeats only the last one, and skips older repeats", async () => {
  await using trial = new Trial();
  const old = [trial.notice("1", "a", "id x"), trial.row()];
  const next = [trial.notice("1", "b", "id y z"), trial.row()];
  trial.answers.set("add column b", new Error("Crash"));
  await assertRejects(() => trial.write(...old, ...next), Error, "Crash");
  trial.answers.clear();
  assertEquals(
    await trial.write(...old, trial.notice("1", "c", "id y z"), trial.row()),
    "commit, add column b, rename table b>c, fit c, row c, commit",
  );
});

Deno.test("Migrator asks for a copy if the target wants one", async () => {
  await using trial = new Trial();
  await trial.write(trial.notice("1", "a", "id x"));
  trial.answers.set("rename column a", "copy");
  assertEquals(
    await trial.write(trial.notice("1", "a", "id y")),
    "rename column a, ask a, fit a, commit",
  );
  assertEquals(
    await trial.write(trial.notice("1", "a", "id z", false)),
    "rename column a, fit a, commit",
  );
});

Deno.test("Migrator swaps the names of tables, and lets a new table take over a copy", async () => {
  await using trial = new Trial();
  await trial.write(
    trial.notice("1", "a", "id x"),
    trial.notice("2", "b", "id"),
  );
  assertEquals(
    await trial.write(
      trial.notice("1", "b", "id x"),
      trial.notice("2", "a", "id"),
    ),
    "rename table a>b, fit b, commit, rename table b_old>a, fit a, commit",
  );
  assertEquals(
    await trial.write(trial.notice("3", "b", "id - x y", false)),
    "add column b, fit b, commit",
  );
  assertEquals(
    await trial.write(trial.notice("1", "c", "id x"), trial.row()),
    "fit c, ask c, commit",
    "the first table has lost its copy, so its rows wait for a new one",
  );
});

Deno.test("a mirror skips a table that waits, until its notice passes and its copy is announced", async () => {
  await using trial = new Trial();
  await trial.write(trial.notice("1", "a", "id"), trial.notice("2", "b", "id"));
  const batch = (hasCopy = true) => [
    ...[trial.notice("1", "a", "id x", hasCopy), trial.row()],
    ...[trial.notice("2", "b", "id"), trial.row()],
  ];
  const wait = new TableWait(
    { schema: "public", name: "a" },
    "it is locked. Unlock it",
  );
  trial.answers.set("add column a", wait);
  assertEquals(await trial.write(...batch()), "fit b, row b, commit");
  assertEquals(
    JSON.parse(trial.texts.get("waits")!)[0].waitsFor,
    "a fix: it is locked. Unlock it",
  );
  trial.answers.clear();
  assertEquals(
    await trial.write(...batch()),
    "add column a, fit a, ask a, fit b, row b, commit",
  );
  assertEquals(
    await trial.write(...batch(false)),
    "fit a, row a, fit b, row b, commit",
  );
  assertEquals(trial.texts.get("waits"), "[]");
});

Deno.test("behind a function, a renamed table waits for its confirmation, also in lanes", async () => {
  for (const lanes of [1, 4]) {
    await using trial = new Trial();
    Object.assign(trial, { isDirect: false, lanes });
    const batch = (columns: string, hasCopy = true) => [
      ...[trial.notice("2", "b", "id"), trial.row()],
      ...[trial.notice("3", "c", "id"), trial.row()],
      ...[trial.notice("1", "a", columns, hasCopy), trial.row()],
    ];
    const linesOfA = async (records: Partial<Record>[]) => {
      const lines = (await trial.write(...records)).split(", ");
      assertEquals(lines.includes("row b") && lines.includes("row c"), true);
      return lines.filter((line) => line.endsWith(" a")).join(", ");
    };
    assertEquals(await linesOfA(batch("id x")), "fit a, row a");
    assertEquals(await linesOfA(batch("id y")), "");
    assertEquals(await linesOfA(batch("id y", false)), "");
    const confirm = () => {
      const [wait] = trial.waits;
      trial.texts.set(confirmationName(wait!), wait!.hold!);
    };
    confirm();
    assertEquals(await linesOfA(batch("id z", false)), "", "a further rename");
    confirm();
    assertEquals(
      await linesOfA(batch("id z", false)),
      "rename column a, fit a, row a",
    );
  }
});

Deno.test("new names in many tables cost one more run of their batch", async () => {
  for (const lanes of [1, 4]) {
    await using trial = new Trial();
    Object.assign(trial, { isDirect: false, lanes });
    const names = Array.from({ length: 30 }, (_, n) => `t${n}`);
    const batch = (columns: string) =>
      names.flatMap((name) => [
        trial.notice(name, name, name === "t7" ? "id" : columns),
        trial.row(),
      ]);
    await trial.write(...batch("id"));
    trial.connections = 0;
    assertEquals(await trial.write(...batch("id x")), "fit t7, row t7, commit");
    assertEquals(
      trial.waits.filter(({ hold }) => hold).map(({ name }) => name),
      names.filter((name) => name !== "t7"),
    );
    assertEquals(trial.connections, 2);
  }
});

Deno.test("the rows before a new name arrive, although another table waits first", async () => {
  await using trial = new Trial();
  trial.isDirect = false;
  await trial.write(trial.notice("1", "a", "id"), trial.notice("2", "b", "id"));
  const lines = await trial.write(
    ...[trial.notice("1", "a", "id x"), trial.row()],
    ...[trial.notice("2", "b", "id"), trial.row()],
    ...[trial.notice("2", "b", "id x"), trial.row()],
  );
  assertEquals(lines.split(", ").slice(0, 3), ["fit b", "row b", "commit"]);
  assertEquals(trial.waits.map(({ name }) => name), ["a", "b"]);
});

Deno.test("two new tables of one name in a batch leave one wait", async () => {
  await using trial = new Trial();
  trial.isDirect = false;
  await trial.write(trial.notice("1", "a", "id"), trial.notice("9", "z", "id"));
  const lines = await trial.write(
    ...[trial.notice("2", "a", "id x"), trial.row()],
    ...[trial.notice("3", "a", "id y"), trial.row()],
    ...[trial.notice("9", "z", "id"), trial.row()],
  );
  assertEquals(lines.match(/row \w/g), ["row z"]);
  assertEquals(trial.waits.map(({ id }) => id), ["3"]);
});

Deno.test("the rows of a table stay out when a later one takes its wait", async () => {
  await using trial = new Trial();
  trial.isDirect = false;
  await trial.write(trial.notice("1", "a", "id"));
  await trial.write(trial.notice("2", "a", "id x"));
  const lines = await trial.write(trial.row(), trial.notice("3", "a", "id y"));
  assertEquals(lines.includes("row a"), false);
});

Deno.test("a mirror asks for a table with new names only after their confirmation", async () => {
  await using trial = new Trial();
  trial.isDirect = false;
  const batch = (columns: string) =>
    ["a", "b"].map((name) => trial.notice(name, name, columns));
  await trial.write(...batch("id"));
  await trial.write(...batch("id x"));
  const [, second] = trial.waits;
  trial.texts.set(confirmationName(second!), second!.hold!);
  await trial.write(trial.notice("c", "c", "id"));
  await until(() => trial.lines.includes("ask b"));
  assertEquals(trial.lines.includes("ask a"), false);
});

Deno.test("a target keeps no change of a table whose wait a later one has taken", async () => {
  await using trial = new Trial();
  Object.assign(trial, { isDirect: false, kept: [] });
  await trial.write(trial.notice("1", "a", "id"));
  await trial.write(trial.notice("2", "a", "id x"));
  const [change, commit] = trial.changes.transaction(trial.row());
  await trial.write(change!, commit!, trial.notice("3", "a", "id y"));
  // After a crash, the repeat can end inside the transaction.
  await trial.write(change!);
  assertEquals(trial.kept!.filter(({ size }) => size > 0), []);
});

Deno.test("a table that gets its old name back is copied, although another took its wait", async () => {
  await using trial = new Trial();
  trial.isDirect = false;
  await trial.write(trial.notice("1", "a", "id"), trial.notice("2", "b", "id"));
  await trial.write(trial.notice("1", "b", "id"), trial.row());
  await trial.write(trial.notice("2", "a", "id"), trial.row());
  await trial.write(trial.notice("1", "a", "id"));
  assertEquals(
    await trial.write(trial.notice("2", "b", "id")),
    "fit b, ask b, commit",
  );
});

Deno.test("a table does not wait ahead while its batch has another of its name", async () => {
  await using trial = new Trial();
  trial.isDirect = false;
  await trial.write(...["a", "b", "z"].map((it) => trial.notice(it, it, "id")));
  await trial.write(
    trial.notice("z", "z", "id x"),
    ...[trial.notice("a", "a", "id"), trial.notice("a", "b", "id")],
    ...[trial.row(), trial.notice("a", "a", "id")],
    trial.notice("new", "b", "id x"),
  );
  assertEquals(trial.waits.map(({ id }) => id), ["z", "a", "new"]);
});

Deno.test("a table that comes to a confirmed name gets the copy that ends the wait", async () => {
  await using trial = new Trial();
  trial.isDirect = false;
  await trial.write(trial.notice("1", "a", "id"), trial.notice("2", "b", "id"));
  await trial.write(trial.notice("1", "c", "id"));
  trial.texts.set(confirmationName(trial.waits[0]!), trial.waits[0]!.hold!);
  assertEquals(
    await trial.write(trial.notice("2", "c", "id")),
    "rename table b>c, fit c, ask c, commit",
  );
});

for (const hasNotice of [false, true]) {
  const first = hasNotice ? "notice" : "row";
  Deno.test(`a new name waits in a batch with its ${first} from an earlier origin`, async () => {
    await using trial = new Trial();
    trial.isDirect = false;
    await trial.write(trial.notice("1", "a", "id"));
    const earlier = [trial.notice("1", "a", "id x"), trial.row()];
    if (!hasNotice) await trial.write(earlier.shift()!);
    trial.changes.table = { ...trial.changes.table, origin: "second" };
    const batch = [...earlier, trial.notice("1", "a", "id x", false)];
    for (const run of ["first run", "repeat"]) {
      assertEquals((await trial.write(...batch)).includes("row a"), false, run);
      assertEquals(trial.waits.length, 1);
    }
  });
}
