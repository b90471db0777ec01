/** The steps that test the types of `create: true` in both SQLite and PostgreSQL. */
import { assertEquals, assertMatch } from "@std/assert";
import type { DataType } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import { bytesOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import type { Trial } from "./created_tables.ts";

/** A row of CSV whose empty cells have no quotes. */
export function cells(row: object): { payload: Uint8Array; cells: string } {
  return { payload: bytesOf(JSON.stringify(row)), cells: "n" };
}

/** The stage of a sink whose source has announced these fields. */
export async function announcing(
  types: { readonly [field: string]: DataType },
): Promise<ReturnType<ClusterTypes["stage"]>> {
  const cluster = new ClusterTypes(), fields = Object.entries(types);
  await cluster.stage("in").types.announce({ kind: "object", fields });
  return cluster.stage("out");
}

/** The cells of one column, each in a batch of its own. The last makes the column text. */
const histories: readonly (readonly string[])[] = [
  ["7", "-9223372036854775808", "9223372036854775808", "x"],
  ["9007199254740993", "0.5", "x"],
  ["0.1", "0.30000000000000004", "0.12345678901234567890123", "x"],
  ["7", "1.5", "NaN", "+49 170"],
  ["19.90", "-5.00", "0.125", "n/a"],
  ["0.25", "0.5", "7", "n/a"],
  ["false", "1"],
  ["True", "False", "yes"],
  ["2026-01-31", "01/02/2026"],
  ["2026-01-31", "2026-01-31T13:45:00Z"],
  ["13:45:00.5", "24:00:01"],
  ["09:05:00.000", "23:59:59.120", "23:59:59.1234", "noon"],
  ["23:59:59.125", "09:05:00", "noon"],
  ["2026-01-31T13:45:00.100Z", "2026-01-31T13:45:00.123456789Z"],
  ["2026-01-31 13:45:00", "2026-01-31 13:45:00.25", "now"],
  ["2026-01-31 13:45-03:30", "2026-01-31 13:45:01-03:30", "infinity"],
  ["0001-01-01T00:00:00Z", "2026-01-31T13:45:00"],
];

const widens = { keep_types: false };

/** `typesOf` gives the declared types of a table. */
export async function typedSteps(
  t: Deno.TestContext,
  { open, rows }: Trial,
  typesOf: (table: string) => Promise<readonly string[]>,
) {
  await t.step("refuses a text that would respell earlier values", async () => {
    const first = { f: "NaN", b: "TRUE", i: "7" };
    for (const [name, cell] of Object.entries(first)) {
      await using sink = await open(`late_${name}`);
      await sink.write([cells({ v: cell })]);
      const [late, next] = await sink.write(
        [cells({ v: "x" }), cells({ v: cell })],
      );
      assertMatch(late!, name === "i" ? /^ok$/ : /into text.*keep_types/);
      assertEquals(
        [next, await rows(`select count(*) from late_${name}`)],
        ["ok", [name === "i" ? "3" : "2"]],
      );
    }
  });

  await t.step("keeps each earlier value when a column widens", async () => {
    await using sink = await open("histories", widens);
    const expected = [];
    for (let n = 0; n < 4; n++) {
      const row = histories.map((history, k) => [`c${k}`, history[n] ?? ""]);
      const record = cells({ n: `${n}`, ...Object.fromEntries(row) });
      assertEquals(await sink.write([record]), ["ok"]);
      expected.push([n, ...row.map(([, cell]) => cell || "null")].join("|"));
    }
    assertEquals(await rows("select * from histories order by n"), expected);
  });

  await t.step("keeps the zeros of floats beside NaN", async () => {
    const stage = stageOf();
    await using sink = await open("floats", widens, stage);
    await sink.write([cells({ v: "1.50" }), cells({ v: "NaN" })]);
    await sink.write([cells({ v: "x" })]);
    assertEquals(await rows("select v from floats order by v"), [
      "1.50",
      "NaN",
      "x",
    ]);
    assertMatch(stage.logged.join(), /became text/);
  });

  await t.step("widens alike wherever a batch ends", async () => {
    const records = [
      ["1.5", "True", "09:05:00.5", "2026-01-31T13:45:00Z"],
      ["1e-7", "TRUE", "09:05:00.500", "2026-01-31T13:45:00+02:00"],
      ["x", "false", "09:05:00.50", "2026-01-31 13:45Z"],
      ["1e-7", "x", "x", "2026-01-31T13:45:00.000Z"],
      ["2.50", "TRUE", "09:05:00.500", "x"],
    ].map(([a, b, c, d], n) => cells({ n: `${n}`, a, b, c, d }));
    const results = [];
    for (let border = 1; border < records.length; border++) {
      await using sink = await open(`border${border}`, widens);
      for (const part of [[0, 1], [1, border], [border]]) {
        const batch = records.slice(...part);
        assertEquals(await sink.write(batch), batch.map(() => "ok"));
      }
      results.push(await rows(`select * from border${border} order by n`));
    }
    for (const each of results) assertEquals(each, results[0]);
    assertEquals(results[0]![4], "4|2.50|TRUE|09:05:00.500|x");
  });

  await t.step("keeps the spelling of a writer's first batch", async () => {
    for (const batch of [["1.5"], ["1e-7", "x"]]) {
      await using sink = await open("appended", widens);
      await sink.write(batch.map((v) => cells({ v })));
    }
    assertEquals(await rows("select v from appended order by v"), [
      "1.5",
      "1e-7",
      "x",
    ]);
  });

  await t.step("repeats no warning after a widening", async () => {
    const stage = stageOf(), columns = { v: "json.v", w: "json.typo" };
    await using sink = await open("warned", { columns }, stage);
    for (const v of ["1", "x"]) await sink.write([cells({ v })]);
    assertEquals(
      stage.logged.filter((it) => /No record has/.test(it)).length,
      1,
    );
  });

  await t.step("keeps keys apart that differ only as texts", async () => {
    const options = { key: ["id"], on_conflict: "update" };
    for (const [k, other] of ["01", "1.0", "1e0", ""].entries()) {
      await using sink = await open(`keys${k}`, options);
      for (const [id, n] of [["1", "1"], [other, "2"], ["1", "3"]]) {
        assertEquals(await sink.write([cells({ id, n })]), ["ok"]);
      }
      assertEquals(await rows(`select id, n from keys${k} order by n`), [
        `${other}|2`,
        "1|3",
      ]);
    }
  });

  await t.step("compares the versions of cells as numbers", async () => {
    const columns = { id: "json.a", v: "json.b" };
    const options = { columns, key: ["id"], on_conflict: "update" };
    await using sink = await open("revisions", { ...options, version: "v" });
    for (const b of ["", "9", "10", "", "9.5"]) {
      assertEquals(await sink.write([cells({ a: "1", b })]), ["ok"]);
    }
    assertEquals(await rows("select v from revisions where id = 1"), ["10"]);
  });

  await t.step("lets a writer with an old description go on", async () => {
    await using first = await open("lanes", widens);
    await using second = await open("lanes", widens);
    const at = "2026-01-31T13:45:00Z";
    await first.write([cells({ n: "1", at, ok: "true", late: "" })]);
    await second.write([cells({ n: "2", at: "?", ok: "?", late: "5" })]);
    await first.write([cells({ n: "3", at, ok: "true", late: "" })]);
    assertEquals(await rows("select * from lanes order by n"), [
      `1|${at}|true|null`,
      "2|?|?|5",
      `3|${at}|true|null`,
    ]);
  });

  await t.step("lets several writers widen one table at once", async () => {
    const values = ["", "7", "1.5", "007", "true", "2026-01-31"];
    await Promise.all([0, 1, 2].map(async (lane) => {
      await using sink = await open("crowd", widens);
      for (const [k, value] of values.entries()) {
        const record = cells({ n: `${3 * k + lane}`, [`v${lane % 2}`]: value });
        assertEquals(await sink.write([record]), ["ok"]);
      }
    }));
    assertEquals(
      await rows("select coalesce(v0, v1, '') from crowd order by n"),
      values.flatMap((value) => [value, value, value]),
    );
  });

  await t.step("keeps a text that others put beside the NULLs", async () => {
    await using sink = await open("filled");
    await sink.write(['{"n":1,"late":null}']);
    await rows("update filled set late = '007'");
    await sink.write(['{"n":2,"late":5}']);
    assertEquals(await rows("select late from filled order by n"), [
      "007",
      "5",
    ]);
  });

  await t.step("takes an announced type only as a hint", async () => {
    const bytes = { kind: "bytes" } as const;
    const stage = await announcing({
      cents: { kind: "long" },
      id: bytes,
      xmin: bytes,
    });
    const id = "00112233445566778899aabbccddeeff";
    await using sink = await open("hinted", { key: ["xmin"] }, stage);
    await sink.write([`{"cents":12.5,"id":"${id}","xmin":"aGk="}`]);
    await sink.write(['{"xmin":""}']);
    assertMatch((await typesOf("hinted"))[2]!, /bytea|BLOB/);
    await sink.write(['{"xmin":"no bytes"}']);
    assertEquals((await rows("select * from hinted")).toSorted(), [
      `12.5|${id}|\\x6869`,
      "null|null|\\x",
      "null|null|no bytes",
    ]);
  });

  await t.step(
    "never decodes hex text for a user's column of bytes",
    async () => {
      const stage = await announcing({ id: { kind: "bytes" } });
      await using maker = await open("made", {}, stage);
      await maker.write(['{"id":null}']);
      await rows(`create table own (id ${(await typesOf("made"))[0]})`);
      await using sink = await open("own", {}, stage);
      const long = "00112233445566778899aabbccddeeff";
      for (const ids of [[long, "aGV5"], ["c0a80001", "c0a80002"], ["dead"]]) {
        await sink.write(ids.map((id) => JSON.stringify({ id })));
      }
      const kept = `'${long}', 'c0a80001', 'c0a80002'`;
      assertEquals(
        await rows(`select length(id) from own where id not in (${kept})`),
        ["3", "3"],
      );
      assertMatch(stage.logged.join(), /looks like hex text/);
    },
  );
}
