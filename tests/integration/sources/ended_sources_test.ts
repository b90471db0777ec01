/** Goal: `status` tells a source that has ended from an idle source. Method: a router, and a file that comes late. */
import { assert, assertMatch } from "@std/assert";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("status says that a source has ended, and counts a later file as lag", async () => {
  await using router = await HostedRouter.start();
  const write = (name: string) =>
    Deno.writeTextFile(`${router.folder}/${name}`, "one\n");
  await write("monday.txt");
  await router.apply(`
id: p
enabled: true
stages:
  - { id: plain, connector: { file: { path: "*.txt" } } }
  - { id: following, connector: { file: { path: "*.txt", follow: true } } }
  - { id: few, connector: { generate: { count: 1 } } }
  - { id: out, connector: log }
edges: [plain -> out, following -> out, few -> out]
`);
  await router.process.line("Files read to their end");
  await write("tuesday.txt");
  let status = "";
  await until(async () => {
    status = (await router.ctl("status", "p")).stdout;
    return /plain .* 4 bytes .*has ended[^]*few .*has ended/.test(status);
  });
  assertMatch(status, /plain .*"follow: true"/);
  assert(!/following .*ended|unknown/.test(status), status);
});
