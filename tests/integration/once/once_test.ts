/** Goal: `conveyor once` does a whole job, and its exit code is true. Method: its own process, on files. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertObjectMatch,
  assertStringIncludes,
} from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const read = { connector: { file: { path: "in.csv", types: "text" } } };
const out = { connector: { file: { path: "out.jsonl" } } };
const picky = {
  function: `export default (record) => {
    if (record.json.kind === "bad") throw new Error("no good");
    return record.json.kind === "skip" ? null : record;
  };`,
};
const lenient = { function: "export default (record) => record;" };
const csv = "id,kind\n007,a\n2,bad\n3,skip\n";

function idsIn(folder: OnceFolder): string[] {
  return folder.lines("out.jsonl").map((line) => JSON.parse(line).id);
}

Deno.test("once with a data directory reads what is new, and fails until its dead letters are replayed", async () => {
  using folder = new OnceFolder();
  folder.pipeline({ read, f: picky, out }).write("in.csv", csv);
  const first = await folder.run("once p.yaml --data-dir d");
  assertEquals([first.code, first.stdout], [1, ""]);
  assertMatch(first.stderr, /^3 read, 1 written, 1 filtered, 1 refused in /m);
  assertStringIncludes(first.stderr, '1 at "f": in.csv, line 3: no good');
  const commandTo = (verb: string): string =>
    new RegExp(`To ${verb} them: conveyor (.*)`).exec(first.stderr)![1]!;
  assertMatch((await folder.run(commandTo("list"))).stdout, /no good/);

  folder.pipeline({ read, f: lenient, out }).write("in.csv", "4,a\n", true);
  assertObjectMatch(await folder.once("--data-dir d", 1), {
    finished: true,
    read: 1,
    refused: 0,
    dead_letters: 1,
  });
  folder.write("in.csv", "5,a\n", true);
  assertEquals((await folder.run(commandTo("replay"))).code, 0);
  assertEquals(idsIn(folder), ["007", "4", "2"]);
});

Deno.test("once without a data directory leaves only a file of refused records, which it can replay", async () => {
  using folder = new OnceFolder();
  folder.pipeline({ read, f: picky, out }).write("in.csv", csv);
  const file = (await folder.once("", 1)).refused_file as string;
  assertEquals(folder.names(), ["in.csv", "out.jsonl", file, "p.yaml"]);
  folder.write(file, folder.lines(file).join("\n").replace("bad", "good"));
  assertObjectMatch(await folder.once(`--replay ${file}`), {
    read: 1,
    written: 1,
  });
  assertEquals(folder.lines("out.jsonl")[1], '{"id":"2","kind":"good"}');
});

Deno.test("once does not wait at its limit of dead letters, and says that input is left", async () => {
  using folder = new OnceFolder().write("in.csv", "a,b\n1\n2\n3\n");
  folder.pipeline({ read, out }, { dead_letter: { max_records: 2 } });
  const report = await folder.once("--wait 1h", 1);
  assertObjectMatch(report, { finished: false, dead_letters: 2 });
  assertMatch(report.error as string, /before the end.*max_records/);
});

Deno.test("once refuses a webhook and a service by name, and stops at a missing file", async () => {
  using folder = new OnceFolder();
  const hook = { connector: { http: { listen: "127.0.0.1:1" } } };
  folder.pipeline({ hook, far: { sink: "far" } });
  const refused = await folder.run("once p.yaml");
  assertEquals(refused.code, 64);
  assertMatch(refused.stderr, /"hook".*can only wait[^]*"far".*a service/);
  const { error } = await folder.pipeline({ read, out }).once("", 78);
  assertMatch(error as string, /"read".*"in.csv": no file matches/);
});

Deno.test("once holds its directory, ends with 69 if a server stays away, and loses nothing", async () => {
  using folder = new OnceFolder();
  const url = `http://127.0.0.1:${freePort()}/`;
  folder.pipeline({ read, out: { connector: { http: { url } } } });
  folder.write("in.csv", csv);
  {
    await using holder = folder.start("once p.yaml --data-dir d --wait 1h");
    await holder.line("Stage waiting");
    const second = await folder.run("once p.yaml --data-dir d");
    assertEquals(second.code, 69);
    assertStringIncludes(second.stderr, `process ${holder.pid} uses it`);
    holder.signal("SIGINT");
    await holder.line("A second signal stops at once");
    await holder.line("Stopped by a signal");
  }
  const away = await folder.once("--data-dir d --wait 100ms", 69);
  assertObjectMatch(away, { finished: false, read: 3, written: 0 });
  // The run would not end if the sink waited for a full batch.
  const batch = { max_records: 100, linger: "1m" };
  folder.pipeline({ read, out: { ...out, batch } });
  assert((await folder.once("--data-dir d")).seconds as number < 60);
  assertEquals(idsIn(folder), ["007", "2", "3"]);
});

// Only `.ci/run long` asks for it.
if (Deno.args.includes("long")) {
  Deno.test("once stops at a gap until it is accepted", async () => {
    using folder = new OnceFolder();
    const file = { path: "in*.csv", follow: true, on_gap: "stop" };
    folder.pipeline({ read: { connector: { file } }, out }).write(
      "in1.csv",
      csv,
    );
    await folder.once("--data-dir d");
    folder.write("in2.csv", "id\n4\n");
    Deno.removeSync(`${folder.path}/in1.csv`);
    const stopped = await folder.run("once p.yaml --data-dir d");
    assertEquals(stopped.code, 1);
    const [, accept] = /accept the loss: conveyor (.*)/.exec(stopped.stderr)!;
    assertEquals((await folder.run(accept!)).code, 0);
    assertObjectMatch(await folder.once("--data-dir d"), { read: 1, gaps: [] });
  });
}

Deno.test("once loads a function one time, for its check and its records", async () => {
  using folder = new OnceFolder();
  const f = { function: `console.log("loading"); ${lenient.function}` };
  folder.pipeline({ read, f, out }).write("in.csv", csv);
  const { stderr } = await folder.run("once p.yaml");
  assertEquals(stderr.match(/loading/g), ["loading"], stderr);
  assertEquals(idsIn(folder), ["007", "2", "3"]);
});
