/** The changelog's steps for programs that cannot read the owner's token. */
import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { ctl, ctlFromSources } from "../../fixtures/process/ctl.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../../fixtures/releases/released_source.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";

const missing = await releaseMissing(lastRelease);
const apply = ["apply", "-f", "p.yaml"];

async function start(...args: string[]): Promise<HostedRouter> {
  const router = await HostedRouter.start({ args });
  Deno.writeTextFileSync(
    `${router.folder}/p.yaml`,
    chainOf("p", [{ source: "events" }, on("file", { path: "out.jsonl" })]),
  );
  return router;
}

async function released(router: HostedRouter, words: string[], env = {}) {
  const { code, stderr } = await ctl([...words, "--router", router.url], {
    package: await packageOf(lastRelease),
    cwd: router.folder,
    env,
  });
  return `${code} ${stderr}`;
}

testOrSkip(
  missing,
  "the last release's command works with the token, or with grants",
  async () => {
    await using router = await start();
    assertMatch(await released(router, apply), /^77 .*owner\.token/s);
    const [token] = Deno.readTextFileSync(`${router.folder}/data/owner.token`)
      .split("\n");
    const env = { CONVEYOR_BEARER_TOKEN: token };
    assertMatch(await released(router, apply, env), /^0 /);
    assertMatch(await released(router, ["letters", "list"], env), /^0 /);

    await using granting = await start("--connector-dirs", ".");
    assertMatch(await released(granting, apply), /^0 /);
  },
);

testOrSkip(
  missing,
  "the last release's command works with the waiver",
  async () => {
    await using router = await start("--tokens", "disabled");
    assertMatch(await released(router, apply), /^0 /);
    assertMatch(await released(router, ["letters", "list"]), /^0 /);
  },
);

Deno.test("a program with narrow permissions works with the flag that its error names", async () => {
  await using router = await start();
  const run = (...flags: string[]) =>
    ctlFromSources(["letters", "list", "--router", router.url], {
      deno: ["--no-prompt", "--ignore-env", "--allow-net=127.0.0.1", ...flags],
    });
  const { stderr } = await run();
  assertStringIncludes(stderr, "--allow-read=");
  const after = await run(/--allow-read=\S+/.exec(stderr)![0]);
  assertEquals(after.code, 0, after.stderr);
});
