/** The reader of zips of data files. */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { binaryReader } from "../../../../../lib/connectors/shared/formats/binary_format.ts";
import { RowList } from "../../../../../lib/connectors/shared/formats/row_list.ts";
import {
  rowsXml,
  workbookOf,
  zipOf,
  zipRows,
} from "../../../../fixtures/formats/zips.ts";

const mixed = zipOf({
  "data/": "",
  "data/März.csv": 'n\n1\n"2\n2"\n',
  "__MACOSX/data/._März.csv": "\0\x05",
  "data/.DS_Store": "\0\x05",
  "data/~$b.xlsx": "\0\x05",
  "./_a.json": { content: '[{"n":3},{"n":4}]', method: 0 },
  "empty.csv": "",
  "b.xlsx": workbookOf({ May: rowsXml(["n"], [5], [6]) }),
  "bad.csv": { content: "n\n0\n", checksum: 1 },
  "c.jsonl.gz": gzipSync('{"n":7}\n{"n":8}'),
});

Deno.test("a zip has the rows of its members, each by its own format", async () => {
  const { rows, texts } = await zipRows(mixed);
  assertEquals(
    rows.map(({ part, end }, at) => `${part?.member}:${end.line} ${texts[at]}`),
    [
      'data/März.csv:2 {"n":"1"}',
      'data/März.csv:4 {"n":"2\\n2"}',
      './_a.json:1 {"n":3}',
      './_a.json:1 {"n":4}',
      'b.xlsx:2 {"n":5}',
      'b.xlsx:3 {"n":6}',
      'bad.csv:0 member "bad.csv": the zip is damaged: "bad.csv" has a wrong size or checksum',
      'c.jsonl.gz:1 {"n":7}',
      'c.jsonl.gz:2 {"n":8}',
    ],
  );
  assertEquals((await zipRows(zipOf({}))).texts, []);
});

Deno.test("a zip resumes after any row", async () => {
  const { rows } = await zipRows(mixed);
  for (const [at, { end }] of rows.entries()) {
    assertEquals((await zipRows(mixed, {}, end)).rows, rows.slice(at + 1));
  }
  const lines = Array.from({ length: 60_000 }, (_, n) => `${n},${n ** 3}\n`);
  const large = zipOf({ "a.csv": `a,b\n${lines.join("")}` });
  const all = await zipRows(large);
  const rest = await zipRows(large, {}, all.rows[59_000]!.end);
  assertEquals(
    [all.rows.length, rest.texts],
    [60_000, all.texts.slice(59_001)],
  );
});

Deno.test("a zip applies the options to its members", async () => {
  const zip = zipOf({ "x/a.dat": "title\nn;m\n1;2\n", "README.txt": "Hello" });
  const options = { format: "csv", skip_lines: 1, members: ["a.*"] };
  assertEquals((await zipRows(zip, options)).texts, ['{"n":"1","m":"2"}']);
  assertEquals((await zipRows(zip, { members: ["*.csv"] })).texts, [
    'no member matches "members"; the first one is "x/a.dat"',
  ]);
});

Deno.test("a zip's license.txt is read if it has records, or if no other member can have any", async () => {
  const read = async (content: string, others: Record<string, string>) => {
    const zip = zipOf({ "x/license.txt": content, ...others });
    const { rows } = await zipRows(zip);
    return [...new Set(rows.map(({ part }) => part!.member))].join();
  };
  const codes = { "codes.csv": "n\n1\n", "README.txt": "Hello\n" };
  for (
    const records of [
      "no\tholder\n1\tAnn Lee\n22\tBob\n",
      'no,holder\n1,"Lee, Ann"\n22,Bob Roy\n',
      "no | holder\n1 | Ann Lee\n22 | Bob\n",
      '{"no": 1}\n',
      "0001 Ann Lee\n0022 Bob    \n",
      "A-17\nB-2041\n",
    ]
  ) assertEquals(await read(records, codes), "x/license.txt,codes.csv");
  for (
    const prose of [
      "CC0\n",
      "Copyright 2026, Town hall\nUse it freely, but name us.\n",
      "\tTerms of use\n\tYou may share the data.\n",
      Deno.readTextFileSync(new URL("../../../../../LICENSE", import.meta.url)),
    ]
  ) assertEquals(await read(prose, codes), "codes.csv", prose);
  assertEquals(
    await read("1 Ann Lee\n22 Bob\n", { "layout.pdf": "%PDF-1.4\n\0" }),
    "x/license.txt,layout.pdf",
  );
});

Deno.test("a member that cannot be read gives no row, and costs no other member", async () => {
  const content = "n\n1\n";
  const cases = [
    [{ content, flags: 1 }, /has a password/],
    [{ content, method: 12 }, /compression method 12/],
    [{ content: content.repeat(1e6), size: 4 }, /wrong size/],
    [{ content: content.repeat(3e5), checksum: 0 }, /wrong size or checksum/],
    [zipOf({ "a.csv": content }), /a zip inside a zip/],
    ["%PDF-1.7", /binary file \(PDF\)/],
    [{ content: "PAR1\x15" + "a".repeat(1e5), size: 1 << 24 }, /wrong size/],
    [workbookOf({ a: " ".repeat(33 << 20) }), /200 times its size/],
    [gzipSync(Buffer.alloc(40 << 20, `${" ".repeat(999)}\n`)), /unpacks to/],
  ] as const;
  for (const [member, fault] of cases) {
    const { texts } = await zipRows(
      zipOf({ "a.csv": member, "b.csv": content }),
    );
    assertMatch(texts[0]!, fault);
    assertEquals(texts.slice(1), ['{"n":"1"}']);
  }
});

Deno.test("a zip that unpacks to far more than its size is refused by its directory", async () => {
  const member = { content: "n\n1\n", size: 20 << 20 };
  const { texts } = await zipRows(zipOf({ "a.csv": member, "b.csv": member }));
  assertMatch(`${texts}`, /^it unpacks to 41943040 bytes, which is more than/);
});

Deno.test("a zip that is cut or changed gives no other row", async () => {
  const zip = zipOf({
    "a.csv": "n\n1\n",
    "b.csv": { content: "n\n2\n", method: 0 },
  });
  for (let at = 0; at < zip.length; at++) {
    assertMatch(`${(await zipRows(zip.subarray(0, at))).texts}`, /^the zip is/);
    const changed = zip.map((byte, i) => i === at ? byte ^ 0x10 : byte);
    const { rows, texts } = await zipRows(changed, { format: "csv" });
    rows.forEach(({ fault }, i) => fault || assertMatch(texts[i]!, /"[12]"/));
  }
});

Deno.test("an error of the disk or the server is no damage of a zip", async () => {
  const lines = Array.from({ length: 150_000 }, (_, n) => `${Math.sin(n)}\n`);
  const zip = zipOf({ "a.txt": lines.join("") });
  for (const goodReads of [0, 1, 2]) {
    let reads = 0;
    const readAt = (at: number, length: number) =>
      reads++ < goodReads
        ? zip.subarray(at, at + length)
        : Promise.reject(new RangeError("away"));
    const steps = (await binaryReader("zip"))
      .read({ size: zip.length, readAt }, new RowList(), 0, {
        line: 0,
        options: { skip_lines: 0 },
      });
    await assertRejects(() => Array.fromAsync(steps), RangeError, "away");
  }
});
