/** The tests with a source meet twins only on a disk with rounded numbers. The others make their identities up. */
import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { messageOf } from "../../../../lib/base/errors.ts";
import {
  identityOf,
  withoutPath,
} from "../../../../lib/connectors/file/file_identity.ts";
import type { FoundFile } from "../../../../lib/connectors/file/listing.ts";
import {
  requireDistinct,
  requireSameFile,
} from "../../../../lib/connectors/file/twins.ts";
import { append, Follower } from "../../../fixtures/drivers/file_follower.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

function file(
  id: string,
  path: string,
  more: Partial<FoundFile> = {},
): FoundFile {
  return { id, path, real: path, size: 1, modifiedMs: 1, ...more };
}

Deno.test("two files with one rounded identity fail by name, and links with an exact one do not", () => {
  requireDistinct([file("1-5", "a"), file("1-5", "b")]);
  requireDistinct([file("1-5+a", "a"), file("1-5+a", "link", { real: "a" })]);
  assertThrows(
    () => requireDistinct([file("1-5+a", "a.1"), file("1-5+a", "a")]),
    Error,
    '"a.1" and "a" have the same rounded number',
  );
});

Deno.test("files with one rounded number fail by name if they can be hard links", () => {
  const a = file("1-5+a", "a", { hasHardLinks: true });
  const b = file("1-5+b", "b", { hasHardLinks: true });
  assertThrows(() => requireDistinct([a, b]), Error, '"a" and "b" have');
  for (
    const other of [{ size: 2 }, { modifiedMs: 2 }, { hasHardLinks: false }]
  ) {
    requireDistinct([a, { ...b, ...other }]);
  }
});

Deno.test("an open file is not taken for the new file with its name and rounded identity", () =>
  inFolder(async (folder) => {
    const path = `${folder}/app.log`;
    append(`${path}.1`, "1\n");
    append(path, "22\n");
    const stamp = withoutPath(identityOf(await Deno.stat(path), path));
    const found = file(`${stamp}+a`, path);
    using old = Deno.openSync(`${path}.1`);
    using same = Deno.openSync(path);
    requireSameFile(same, found);
    assertThrows(
      () => requireSameFile(old, found),
      Error,
      'app.log" was replaced',
    );
  }));

/** Two new empty files, which are twins if the disk gives any. */
function closestFiles(folder: string): [string, string] {
  const paths = Array.from({ length: 20 }, (_, n) => `${folder}/spare${n}`);
  for (const path of paths) Deno.createSync(path).close();
  const groups = Map.groupBy(paths, (it) => identityOf(Deno.statSync(it), ""));
  const [a, b] = groups.values().find(({ length }) => length > 1) ?? paths;
  return [a!, b!];
}

for (const name of ["app.log", "app.log*"]) {
  Deno.test(`a source of ${name} loses no line if a rotation creates a twin of the log`, () =>
    inFolder(async (folder) => {
      const path = `${folder}/app.log`, pattern = `${folder}/${name}`;
      const [first, second] = closestFiles(folder);
      Deno.renameSync(first, path);
      append(path, "1\n");
      using source = new Follower(pattern);
      await source.read();
      append(path, "2\n");
      Deno.renameSync(path, `${path}.1`);
      Deno.renameSync(second, path);
      append(path, "3\n");
      const restart = async (): Promise<string[]> => {
        source[Symbol.dispose]();
        using next = new Follower(pattern, source.cursor);
        return await next.read();
      };
      const lines = await source.read().catch(restart).catch((error) => {
        assertMatch(messageOf(error), /app\.log\.1".* with a copy/);
        Deno.writeFileSync(first, Deno.readFileSync(`${path}.1`));
        Deno.renameSync(first, `${path}.1`);
        return restart();
      });
      assertEquals(lines, ["2", "3"]);
    }));
}

Deno.test("a source does not read two hard links twice", () =>
  inFolder(async (folder) => {
    append(`${folder}/a.log`, "1\n");
    Deno.linkSync(`${folder}/a.log`, `${folder}/b.log`);
    using source = new Follower(`${folder}/*.log`);
    const lines = await source.read().catch((error) => {
      assertMatch(messageOf(error), /a\.log" and .*b\.log".* remove one/);
      Deno.removeSync(`${folder}/b.log`);
      return source.read();
    });
    assertEquals(lines, ["1"]);
  }));
