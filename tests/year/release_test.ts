/** Goal: the year can fail. Method: its steps run on release 4a8bf918, which loses data in four ways. */
import { assertMatch } from "@std/assert";
import { postgresMissing } from "../fixtures/servers/postgres.ts";
import { runServer } from "../fixtures/process/server_process.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { releaseMissing } from "../fixtures/releases/released_source.ts";

const missing = postgresMissing ?? await releaseMissing("4a8bf918");

for (
  const [step, routers, fault] of [
    ["crash-after-job", 1, /^Payloads of numbered were dropped/m],
    ["roll-numbered-pod", 1, /^Payloads of pod-numbered were not delivered/m],
    ["rename-without-was", 1, /^Payloads of changes were not delivered/m],
    // After an extra election, the terms differ, and the third router stays out.
    ["restore-majority", 3, /run different pipelines|Routers are not ready/],
  ] as const
) {
  testOrSkip(missing, `${step} finds a fault of 4a8bf918`, async () => {
    // A kill can miss the time before a commit. The year ends at its first fault.
    const steps = Array(5).fill(step).join();
    const { stderr } = await runServer(
      ["--release", "4a8bf918", "--routers", `${routers}`, "--steps", steps],
      { script: "tests/year/main.ts", env: Deno.env.toObject() },
    );
    assertMatch(stderr, fault);
  });
}
