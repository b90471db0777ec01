/** Goal: each command that `once` advises works as it is printed. Method: a shell reads it, and the sink's file shows the result. */
import { assertEquals, assertMatch, assertObjectMatch } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import type { Ended } from "../../fixtures/process/server_process.ts";

const read = { connector: { file: { path: "in.csv", types: "text" } } };
const fileAt = (path: string) => ({ connector: { file: { path } } });
const out = fileAt("out.jsonl");
const strict = {
  function: `export default (record) => {
    if (record.json.day?.startsWith("n/a")) throw new Error("no day");
    return record;
  };`,
};
const centsWith = (day: string) => ({
  function:
    `export default ({ json: { cents, day, year } }) => ({ json: { cents: cents * 100, day: ${day} } });`,
});
const mended = centsWith('day === "n/a" ? null : day');
const days = "cents,day\n5,mon\n6,n/a\n";
const inCents = ['{"cents":500,"day":"mon"}', '{"cents":600,"day":null}'];
const places = { without: "", with: `--data-dir "night's state"` };

function fileIn({ stderr, stdout }: Ended): string {
  return /\S+-refused-\w+\.jsonl/.exec(stderr + stdout)![0];
}

for (const [name, place] of Object.entries(places)) {
  Deno.test(`${name} a data directory, a replay goes through a mended function once, and to no other sink`, async () => {
    using folder = new OnceFolder().write("in.csv", days);
    const write = (cents: object) => {
      const edges = ["read -> cents -> strict -> out", "cents -> all"];
      const all = fileAt("all.jsonl");
      folder.pipeline(
        { read, cents, strict, out, all },
        { id: "a/b c", edges },
      );
      const other = folder.lines("p.yaml").join("\n").replace("a/b c", "other");
      const text = [...folder.lines("p.yaml"), "---", other].join("\n");
      folder.write("my job.yaml", text);
    };
    write(centsWith("day"));
    const first = await folder.shell(
      `once "my job.yaml" --pipeline "a/b c" ${place}`,
    );
    assertMatch(first.stderr, /^Run these commands in the folder \//m);
    write(mended);
    await folder.follow(first, "replay them");
    assertEquals(folder.lines("out.jsonl"), inCents);
    assertEquals(folder.lines("all.jsonl").length, 2);
  });

  Deno.test(`${name} a data directory, a replay brings the rows of a failed condition once the source has types`, async () => {
    using folder = new OnceFolder().write(
      "in.csv",
      "id,total\n007,50\n8,2000\n",
    );
    const where = (from_stage: string, to_stage: string, test: string) => ({
      from_stage,
      to_stage,
      condition: { expression: `record.payload.total ${test}` },
    });
    const write = (more: object) =>
      folder.pipeline({
        read: { connector: { file: { path: "in.csv", ...more } } },
        same: { function: "export default (record) => record;" },
        out,
      }, {
        edges: [where("read", "same", "!= 50"), where("same", "out", "> 1000")],
      });
    const first = await write({ types: { id: "text" } }).shell(
      `once p.yaml ${place}`,
    );
    assertMatch(first.stderr, /^2 dead letters[^]*is text.*"types: infer"/m);
    await write({ types: "infer" }).follow(first, "replay them");
    assertEquals(folder.lines("out.jsonl"), ['{"id":"8","total":2000}']);
  });

  Deno.test(`${name} a data directory, a replay reads corrected lines`, async () => {
    using folder = new OnceFolder();
    Deno.mkdirSync(`${folder.path}/in/year=2026`, { recursive: true });
    folder.write("in/year=2026/a.csv", 'cents;day\n6;n/a\n7\n9\n8;"wed\n');
    const source = { path: "in/**/*.csv", types: "text" };
    const read = { connector: { file: source } },
      cents = centsWith("day + year");
    folder.pipeline({ read, cents, strict, out });
    const first = await folder.shell(`once p.yaml ${place}`);
    const file = fileIn(place ? await folder.follow(first, "correct") : first);
    const text = (from: string, to: string) =>
      folder.edit(file, JSON.stringify(from), JSON.stringify(to));
    text('{"cents":600,"day":"n/a2026"}', '{"cents":600,"day":"mon"}');
    folder.edit(file, '"payload_text":"7"', '"payload_text":"7;tue"');
    text('8;"wed', '{"cents":"8","day":"wed"}');
    const goal = place ? "replay that file" : "replay them";
    const second = await folder.follow(first, goal, 1);
    assertMatch(second.stderr, /^1 dead letter.*\n.*line 4 has only 1 of/m);
    if (place) {
      const third = await folder.follow(first, goal, 1);
      assertMatch(third.stderr, /Lines skipped.*: 3/);
      await folder.follow(third, "discard");
      assertObjectMatch(
        JSON.parse((await folder.shell(`once p.yaml -o json ${place}`)).stdout),
        { dead_letters: 0 },
      );
    }
    assertEquals(folder.lines("out.jsonl").sort(), [
      '{"cents":600,"day":"mon"}',
      '{"cents":700,"day":"tue2026"}',
      '{"cents":800,"day":"wed2026"}',
    ]);
  });
}

Deno.test("a replay sends a split record through an earlier stage only with --from-source", async () => {
  using folder = new OnceFolder().write("in.csv", "id\n1\n");
  const write = (day: string) => {
    const code =
      `export default () => ["mon", "${day}"].map((day) => ({ json: { day } }));`;
    return folder.pipeline({ read, split: { function: code }, strict, out });
  };
  const first = await write("n/a").shell("once p.yaml");
  const second = await write("tue").follow(first, "replay them", 1);
  assertEquals(folder.lines("out.jsonl"), ['{"day":"mon"}']);
  await folder.follow(second, "send them through a corrected");
  assertEquals(folder.lines("out.jsonl").at(-1), '{"day":"tue"}');
});

Deno.test("a replay on a data directory ends with 69 if its server stays away", async () => {
  using folder = new OnceFolder().write("in.csv", "day\nn/a\n");
  const first = await folder.pipeline({ read, strict, out })
    .shell("once p.yaml --data-dir d --wait 100ms");
  const url = `http://127.0.0.1:${freePort()}/`;
  const lenient = { function: "export default (record) => record;" };
  folder.pipeline({
    read,
    strict: lenient,
    out: { connector: { http: { url } } },
  });
  await folder.follow(first, "replay them", 69);
  assertMatch((await folder.follow(first, "list")).stdout, /no day/);
});

Deno.test("once replays a file of d4ace07, with a corrected line", async () => {
  const written = new URL(
    "../../fixtures/releases/d4ace07/refused.jsonl",
    import.meta.url,
  );
  using folder = new OnceFolder().write("in.csv", "id;v\n");
  const f = { function: "export default (record) => record;" };
  await folder.pipeline({ read, f, out })
    .write("old.jsonl", Deno.readTextFileSync(written))
    .edit("old.jsonl", '"payload_text":"3"', '"payload_text":"3;1,5"')
    .once("--replay old.jsonl");
  assertEquals(folder.lines("out.jsonl").sort(), [
    '{"id":"2","v":"bad"}',
    '{"id":"3","v":"1,5"}',
  ]);
});

Deno.test("once reads the rest of its input after its limit of dead letters was raised", async () => {
  using folder = new OnceFolder().write("in.csv", "a,b\n1\n2\n3\n4,5\n");
  const limited = (max_records: number) =>
    folder.pipeline({ read, out }, { dead_letter: { max_records } })
      .once("--data-dir d", 1);
  assertMatch(`${(await limited(2)).error}`, /raise "dead_letter.max_records"/);
  assertObjectMatch(await limited(9), { finished: true, dead_letters: 3 });
  assertEquals(folder.lines("out.jsonl").at(-1), '{"a":"4","b":"5"}');
});
