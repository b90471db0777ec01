/** Runs the steps of "If a disk is full" in docs/tasks/operations.md, on a small file system. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { smallDisk, unmount } from "../../fixtures/process/small_disk.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  chain,
  file,
  linesOf,
  push,
} from "../../fixtures/releases/pipelines.ts";
import { said } from "../../fixtures/releases/watching.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";

const probe = await smallDisk();
if (probe !== undefined) await unmount(probe);

testOrSkip(
  probe ? undefined : "this process may not mount a disk",
  "a router exits with 69 on a full disk, and goes on when there is space",
  async () => {
    const disk = (await smallDisk())!;
    await using _ = { [Symbol.asyncDispose]: () => unmount(disk) };
    const args = ["--data-dir", `${disk}/data`];
    await using router = await HostedRouter.start({ args });
    await router.apply(JSON.stringify(chain("keep", {
      read: { source: "events" },
      out: file({ path: "out.jsonl" }),
    })));
    await push(router, "events", 1, { n: 1 });

    const filler = `${disk}/filler`;
    await assertRejects(() => Deno.writeFile(filler, new Uint8Array(5 << 20)));
    await router.ctl("disable", "keep", "--timeout-ms", "2000");
    assertEquals(await router.process.ended(), 69);
    assertMatch(router.process.lines.join("\n"), /free some space/);

    await Deno.remove(filler);
    await using again = await HostedRouter.start({ args, cwd: router.folder });
    await said(again, "enable", "keep");
    await push(again, "events", 1, { n: 1 }, { n: 2 });
    assertEquals(linesOf(`${router.folder}/out.jsonl`), ['{"n":1}', '{"n":2}']);
  },
);
