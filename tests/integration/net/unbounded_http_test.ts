/** HTTP ports are bounded through an internal function of Deno, which a release can drop. */
import { assert, assertMatch } from "@std/assert";
import { canBoundHttp } from "../../../lib/base/bounded_http.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

const env = { CONVEYOR_MEMORY_LIMIT_BYTES: `${2 ** 30}` };
const withoutFunction = [
  ...onLoopback,
  "--preload=data:text/javascript,delete Deno[Deno.internal].serveHttpOnConnection",
];

Deno.test("this Deno has the function that bounds HTTP ports", () => {
  assert(canBoundHttp(), "lib/base/bounded_http.ts needs another way");
});

Deno.test("without that function, only a router with a memory limit has a problem", async () => {
  await using free = await HostedRouter.start({ deno: withoutFunction });
  await using bounded = await HostedRouter.start({ env });
  await using exposed = await HostedRouter.start({
    deno: withoutFunction,
    env,
  });
  const problems = async (router: HostedRouter) =>
    (await router.ctl("problems", "-o", "json")).stdout;
  await until(async () => (await problems(exposed)).includes("http_unbounded"));
  assertMatch(await problems(exposed), /Run the process with Deno \d/);
  for (const router of [free, bounded]) {
    assert(!(await problems(router)).includes("http_unbounded"));
  }
});
