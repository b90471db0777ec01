/** Goal: the changelog's steps for conditions work. Method: the pipeline of the last release's page "Pipelines". */
import { assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

/** Only the sinks differ from that page, so that the test can read them. */
const pipelineWith = (expression: string) =>
  `id: orders
enabled: true
stages:
  - { id: read, connector: { file: { path: orders.jsonl } } }
  - { id: archive, connector: { file: { path: archive.jsonl } } }
  - { id: alerts, connector: { file: { path: alerts.jsonl } } }
edges:
  - read -> archive
  - from_stage: read
    to_stage: alerts
    condition: { expression: "${expression}" }
`;

const since = "timestamp('2026-06-01T00:00:00Z')";

/** The old condition, the mended one, a value that has always matched, and a value that now fails. */
const steps = [
  ["X > 1000", "double(X) > 1000", 2500, "2500.00"],
  ["X == true", "X == true || X == 1", true, 1],
  [
    "X < '2026-06-01T07:00:00Z'",
    "timestamp(X) < timestamp('2026-06-01T07:00:00Z')",
    "2026-06-01T06:00:00Z",
    "2026-06-01T08:00:00+02:00",
  ],
  ["int(X) < 10", "(X == '' ? 0 : int(X)) < 10", "3", ""],
  [
    `timestamp(X) > ${since}`,
    `timestamp(X.endsWith(' UTC') ? X.substring(0, size(X) - 4) : X) > ${since}`,
    "2026-07-31T08:00:00Z",
    "2026-07-31 08:00:00 UTC",
  ],
] as const;

for (const [old, mended, good, bad] of steps) {
  Deno.test(`${old} makes a dead letter, and the mended condition takes its replay`, async () => {
    const lines = [good, bad].map((total) => JSON.stringify({ total }));
    using folder = new OnceFolder()
      .write("orders.jsonl", lines.map((line) => `${line}\n`).join(""));
    const write = (text: string) =>
      folder.write(
        "p.yaml",
        pipelineWith(text.replaceAll("X", "record.json.total")),
      );
    const first = await write(old).run("once p.yaml --data-dir d");
    assertMatch(first.stderr, /^1 dead letter/m);
    assertMatch(first.stderr, /the record went to "archive"/);
    assertEquals(folder.lines("alerts.jsonl"), [lines[0]]);
    await write(mended).follow(first, "replay them");
    assertEquals(folder.lines("alerts.jsonl"), lines);
    assertEquals(folder.lines("archive.jsonl"), lines);
  });
}

Deno.test("has(a.b) && leaves out the records that lack a.b, as before", async () => {
  const lines = ['{"a":{"b":{}}}', '{"a":{}}'];
  const lacks = "!has(record.json.a.b.c)";
  const matches = [
    [lacks, lines],
    [`has(record.json.a.b) && ${lacks}`, [lines[0]]],
  ] as const;
  for (const [expression, expected] of matches) {
    using folder = new OnceFolder()
      .write("orders.jsonl", `${lines.join("\n")}\n`)
      .write("p.yaml", pipelineWith(expression));
    await folder.run("once p.yaml");
    assertEquals(folder.lines("alerts.jsonl"), expected);
  }
});
