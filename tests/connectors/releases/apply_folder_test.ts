/**
 * Goal: `apply` of a folder has the output and the result of sending its files one by one.
 * Method: the seventh release does that. Both versions get the same files. Some files conflict with each other.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "../../../lib/apply/admin_client.ts";
import { ctlProcess } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import type { ServerProcessOptions } from "../../fixtures/process/server_process.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  packageOf,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { lineText, on } from "../../fixtures/state/stored_plans.ts";

const [first, second] = freePorts(2)
  .map((port) => on("http", { listen: `127.0.0.1:${port}` }));
const toFile = (id: string) => on("file", { path: `${id}.jsonl` });
const free = (id: string, more = {}) =>
  lineText(id, [{ source: id }, toFile(id)], more);
const many = (name: string, length: number) =>
  Array.from({ length }, (_, at) => free(`${name}-${at}`));
const unset = on("http", {
  url: "http://127.0.0.1:1",
  headers: { key: "${env:CONVEYOR_SECRET_UNSET}" },
});
const twin = [
  { source: "till" },
  { dedupe: { key: "json.id", within: "1h" } },
  on("log"),
];

const earlier = [free("old"), free("kept"), free("same"), free("edited")];
const files = [
  free("same"),
  free("edited", { enabled: false }),
  lineText("refused", [{ source: "refused" }, unset]),
  // The second of these gets its own keys.
  lineText("keys-z", [first!, { sink: "store" }]),
  lineText("keys-a", [second!, { sink: "store" }]),
  lineText("twin-z", twin),
  lineText("twin-a", twin),
  // Only the first of these can rename the pipeline, and the refusal keeps the third from its id.
  free("heir-z", { was: "old" }),
  free("heir-a", { was: "old" }),
  free("old"),
  // The last of these exceed the bound.
  ...many("shop", 45),
];

async function applied(version: ServerProcessOptions) {
  const args = ["--max-hosted-stages", "50"];
  await using router = await HostedRouter.start({ ...version, args });
  const apply = async (folder: string, texts: string[]) => {
    Deno.mkdirSync(`${router.folder}/${folder}`);
    for (const [at, text] of texts.entries()) {
      Deno.writeTextFileSync(
        `${router.folder}/${folder}/${100 + at}.yaml`,
        text,
      );
    }
    const { code, stdout, stderr } = await ctlProcess(
      ["apply", "-f", folder, "--prune", "--yes", "--router", router.url],
      { ...version, cwd: router.folder },
    );
    return { code, stdout, stderr };
  };
  assertEquals((await apply("earlier", earlier)).code, 0);
  const output = await apply("files", files);
  await using admin = await AdminClient.connect(router.url);
  return { ...output, stored: await admin.listPipelines(true) };
}

testOrSkip(
  await releaseMissing("a257a774"),
  "a folder with conflicts and refusals is applied as if one by one",
  async () => {
    const found = await applied({});
    // That release sets `own_keys` without a word.
    const notice = /^Warning: Stage "[^"]+" gets "own_keys: true".*\n/m;
    assertMatch(found.stderr, notice);
    assertEquals(
      { ...found, stderr: found.stderr.replace(notice, "") },
      await applied({ package: await packageOf("a257a774") }),
    );
    assertMatch(
      found.stderr,
      /UNSET.*"twin-z" has the same.*run twice.*accepted first.*at most 50.*Nothing was removed/s,
    );
    const keyed = found.stored.filter(({ stages }) => stages[1]!.ownKeys);
    assertEquals(keyed.map(({ id }) => id), ["keys-a"]);
  },
);
