/** A rotation in the middle of an event. Users of several other collectors have reported such cuts. */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { lastRowQuietMs } from "../../../lib/connectors/file/limits.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { cri, messages } from "../../fixtures/formats/container_logs.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testSeeds } from "../../fixtures/test_seed.ts";

const container = { format: "container" };
const multiline = { next_line: "^\\s" };

const seeds = Deno.args.includes("long") ? 500 : 30;

/** Reads until all timeouts are over. */
async function readAll(source: Follower): Promise<string[]> {
  const rows: string[] = [];
  for (const nowMs of [1, 2, 2 + lastRowQuietMs]) {
    rows.push(...await source.read(nowMs));
  }
  return rows;
}

Deno.test("kubelet's rotation cuts no line, also in a character and after backpressure", () =>
  inFolder(async (folder) => {
    const path = `${folder}/0.log`, euro = Buffer.from("€").toString("latin1");
    const write = (...lines: string[]) =>
      Deno.writeFileSync(path, Buffer.from(cri(...lines), "latin1"));
    write("oFa", `oPb${euro[0]}`);
    using source = new Follower(path, "", container);
    assertEquals(messages(await source.read()), ["a"]);
    await source.read(1);
    Deno.renameSync(path, `${path}.20260102-030405`);
    write("eFc", `oP${euro.slice(1)}`, "oFd", "oFe");
    const rows = await source.read(2 * lastRowQuietMs);
    assertEquals(messages(rows), ["b€d", "c", "e"]);
    assertEquals([source.stage.logged, source.gaps], [[], []]);
  }));

Deno.test("a rotation at any line gives the same events, from each cursor and with the same keys", () =>
  inFolder(async (folder) => {
    for (const seed of testSeeds(seeds)) {
      const random = seededRandom(seed), path = `${folder}/${seed}/a.log`;
      Deno.mkdirSync(`${folder}/${seed}`);
      const pick = <T>(...some: T[]): T =>
        some[Math.floor(random() * some.length)]!;
      const given = [
        container,
        { ...container, multiline },
        { multiline },
      ][seed % 3]!;
      const lines = Array.from({ length: 12 }, (_, n) => {
        const text = `${pick("", " ", " ")}${n}`;
        if (!("format" in given)) return `${text}\n`;
        return random() < 0.1
          ? `broken ${n}\n`
          : cri(pick("oF", "oP", "eF", "eP") + text);
      });
      if ("format" in given) lines.push(cri("oF end", "eF end"));
      // The error of a broken line names its file, so only the payloads count.
      const payloads = ({ records }: Follower) =>
        records.map(({ payload }) => `${Buffer.from(payload!)}`);
      append(`${folder}/${seed}/whole`, lines.join(""));
      using whole = new Follower(`${folder}/${seed}/whole`, "", given);
      await readAll(whole);

      const cut = 1 + Math.floor(random() * 11);
      append(path, lines.slice(0, cut).join(""));
      using source = new Follower(path, "", given);
      await source.read();
      Deno.renameSync(path, `${path}.1`);
      append(path, lines.slice(cut).join(""));
      await readAll(source);
      assertEquals(
        payloads(source).sort(),
        payloads(whole).sort(),
        `SEED ${seed}`,
      );
      for (const [n, { cursor }] of source.records.entries()) {
        using next = new Follower(path, cursor, given);
        await readAll(next);
        assertEquals(
          [payloads(next), next.keys, next.gaps],
          [payloads(source).slice(n + 1), source.keys.slice(n + 1), []],
          `SEED ${seed}, after record ${n}`,
        );
      }
    }
  }));

for (const follow of [true, false]) {
  Deno.test(`the files of several rotations are joined, but two logs are not, with follow: ${follow}`, () =>
    inFolder(async (folder) => {
      const files = {
        "app.log.2": "a\n 1\n",
        "app.log.1": " 2\nb\n",
        "app.log": " 3\nc\n",
        "worker.1": "d\n",
        "worker.2": " 4\n",
      };
      for (const [at, [name, text]] of Object.entries(files).entries()) {
        append(`${folder}/${name}`, text);
        Deno.utimeSync(`${folder}/${name}`, at + 1, at + 1);
      }
      using source = new Follower(`${folder}/*`, "", { multiline, follow });
      assertEquals(await readAll(source), [
        "a\n 1\n 2",
        "b\n 3",
        "c",
        "d",
        " 4",
      ]);
      assertEquals(source.stage.logged.length, 1);
      assertMatch(
        source.stage.logged[0]!,
        /without its first line[^]*worker.2/,
      );
    }));
}

Deno.test("a line that ends a compressed file is sent in two parts, with a warning", () =>
  inFolder(async (folder) => {
    const path = `${folder}/0.log`, old = cri("oFa", "oPb");
    append(path, old);
    using _inode = Deno.openSync(path);
    using first = new Follower(path, "", container);
    await first.read();
    Deno.writeFileSync(`${path}.20260102-030405.gz`, gzipSync(old));
    Deno.removeSync(path);
    append(path, cri("oFc"));
    using second = new Follower(path, first.cursor, container);
    assertEquals(messages(await second.read()), ["b", "c"]);
    assertMatch(`${second.stage.logged}`, /^Partial line sent without its end/);
  }));
