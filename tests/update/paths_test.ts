/** A release keeps its own tree. So a move must not rewrite the paths by which tests load its modules. */
import { existsSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
import { exportedFile } from "../fixtures/package/exported_file.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { sourcesIn } from "../fixtures/sources.ts";

/** A path behind the folder of a release, or the argument of a function that adds that folder. */
const inRelease = /(?<=\}|\b(?:load|released)\(\s*")lib\/[\w./]+/g;

testOrSkip(
  await releaseMissing(lastRelease),
  "the last release has each file that tests take from it",
  async () => {
    const home = await packageOf(lastRelease);
    const named = sourcesIn("tests/update/", true)
      .flatMap(({ text }) => text.match(inRelease) ?? []);
    assert(named.length > 0, `no path matches ${inRelease}`);
    const files = [
      ...named.map((path) => home + path),
      exportedFile(home, "./connector"),
      exportedFile(home, "./sidecar"),
    ];
    assertEquals(files.filter((file) => !existsSync(file)), []);
  },
);
