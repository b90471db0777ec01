/** Patterns over folders. Several cases come from the bug reports of other log collectors. */
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { fileQuietMs } from "../../../lib/connectors/file/limits.ts";
import { folderVersion } from "../../../lib/connectors/file/listing.ts";
import { append, Follower } from "../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { until } from "../../fixtures/time/until.ts";

/** Each file has one line: its name. */
function fill(folder: string, ...names: string[]): void {
  for (const name of names) {
    Deno.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
    append(`${folder}/${name}`, `${name}\n`);
  }
}

Deno.test("file matches patterns over folders, and leaves out what is excluded", () =>
  inFolder(async (folder) => {
    fill(folder, "a.log", "p/b.log", "p/c/d.log", "p/c/e.txt", "q/c/f.log");
    fill(folder, ".h/g.log", "p/.i.log", "r.log/j.log");
    const cases: [string, string[] | undefined, string][] = [
      ["*/*/*.log", undefined, "d f"],
      ["*/c/*", undefined, "d e f"],
      ["**/*.log", undefined, "a b d f j"],
      ["**/**/c/**/*.log", undefined, "d f"],
      ["p/**/*", undefined, "b d e"],
      [".*/*", undefined, "g"],
      ["p*/./c//d.log", undefined, "d"],
      ["**", undefined, "a"],
      ["p/**.log", undefined, "b"],
      ["**/*", ["*.txt", "q"], "a b d j"],
      ["**/*", ["p/**", "a.*"], "f j"],
      ["**/*", ["c/*.log"], "a b e j"],
      ["**/*", [`${folder}/*/c`], "a b j"],
      ["p/*", ["p/*"], ""],
      ["**/*.log", [`${"*a".repeat(200)}*b`], "a b d f j"],
    ];
    for (const [path, exclude, wanted] of cases) {
      using source = new Follower(`${folder}/${path}`, "", { exclude });
      const names = (await source.read()).map((name) => name.at(-5));
      assertEquals(names.sort().join(" "), wanted, `${path} ${exclude}`);
    }
  }));

Deno.test("file follows no link in a loop, and none out of the granted folders", () =>
  inFolder(async (folder) => {
    fill(folder, "in/p/a.log", "in/.q/b.log", "out/secret.log");
    Deno.symlinkSync(`${folder}/in`, `${folder}/in/p/loop`);
    Deno.symlinkSync(".q", `${folder}/in/q`);
    Deno.symlinkSync("../out", `${folder}/in/way`);
    const dirs = [`${folder}/in`];
    using deep = new Follower(`${folder}/in/**/*.log`, "", {}, dirs);
    assertEquals(await deep.read(), ["in/p/a.log"]);
    assertEquals(deep.files.skipped, undefined);
    using flat = new Follower(`${folder}/in/*/*.log`, "", {}, dirs);
    assertEquals((await flat.read()).sort(), ["in/.q/b.log", "in/p/a.log"]);
    assertMatch(flat.files.skipped!, /way.*--connector-dirs/);
    const given = { exclude: ["way/*"] };
    using quiet = new Follower(`${folder}/in/*/*.log`, "", given, dirs);
    await quiet.read();
    assertEquals(quiet.files.skipped, undefined);
  }));

Deno.test("file sees folders come and go, also when it is idle", () =>
  inFolder(async (folder) => {
    fill(folder, "a/x/0.log");
    const all = ["", "/a", "/a/x"];
    await until(() => all.every((name) => folderVersion(folder + name)));
    using source = new Follower(`${folder}/*/*/*.log`);
    assertEquals(await source.read(), ["a/x/0.log"]);
    assert(source.files.looksUnchanged(1));
    fill(folder, "a/y/0.log");
    assert(!source.files.looksUnchanged(2));
    append(`${folder}/a/x/0.log`, "last\n");
    Deno.removeSync(`${folder}/a/x`, { recursive: true });
    assertEquals(await source.read(3), ["last", "a/y/0.log"]);
    await source.read(3 + fileQuietMs);
    assertEquals([source.cursor.split(" ").length, source.gaps], [2, []]);
  }));

Deno.test("file reads what kubelet has rotated and compressed while the router was down", () =>
  inFolder(async (folder) => {
    const path = `${folder}/*/*/*.log`;
    const put = (name: string, bytes: string | Uint8Array, time: number) => {
      Deno.mkdirSync(dirname(`${folder}/${name}`), { recursive: true });
      if (typeof bytes === "string") append(`${folder}/${name}`, bytes);
      else Deno.writeFileSync(`${folder}/${name}`, bytes);
      Deno.utimeSync(`${folder}/${name}`, time, time);
    };
    put("old/app/0.log.20260101-000000.gz", gzipSync("0\n"), 100);
    put("old/app/0.log", "1\n", 200);
    using first = new Follower(path);
    assertEquals(await first.read(), ["1"]);
    put("old/app/0.log.20260101-000100.gz", gzipSync("1\n2\n"), 300);
    Deno.removeSync(`${folder}/old/app/0.log`);
    put("old/app/0.log.20260101-000200", "3\n", 400);
    put("old/app/0.log", "4\n", 500);
    put("new/app/0.log.20260101-000300.gz", gzipSync("a\n"), 600);
    put("new/app/0.log.20260101-000400", "b\n", 700);
    put("new/app/0.log", "c\n", 800);
    using second = new Follower(path, first.cursor);
    assertEquals((await second.read()).join(""), "23ab4c");
    using third = new Follower(path, second.cursor);
    assertEquals([await third.read(), second.gaps, third.gaps], [[], [], []]);
  }));

Deno.test("file forgets the files that an edit of exclude leaves out", () =>
  inFolder(async (folder) => {
    fill(folder, "p/a.log", "p/b.log", "q/c.log");
    using first = new Follower(`${folder}/*/*`);
    await first.read();
    fill(folder, "p/a.log", "p/b.log", "q/c.log");
    const given = { exclude: ["q", "b.log"] };
    using second = new Follower(`${folder}/*/*`, first.cursor, given);
    assertEquals([await second.read(), second.gaps], [["p/a.log"], []]);
  }));
