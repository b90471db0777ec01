import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient, Sidecar } from "@conveyor/grpc";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import type { Call } from "../../../../../lib/cli/command.ts";
import { StatusProblems } from "../../../../../lib/cli/commands/status/problems.ts";
import type { Transport } from "../../../../../lib/core/net/transport.ts";
import { CoordinatorClient } from "../../../../../clients/coordinator_client.ts";
import { ctl } from "../../../../fixtures/process/ctl.ts";
import {
  line,
  numbers,
  RouterSetup,
} from "../../../../fixtures/routers/router_setup.ts";

Deno.test("status --check fails while a problem is open, and its history survives a restart", async () => {
  await using setup = await RouterSetup.start();
  const run = (...words: string[]) => ctl([...words, "--router", setup.url]);
  await setup.store();
  const condition = { expression: "record.payload.a > 1" };
  await (await setup.admin()).createPipeline({
    ...line("store"),
    edges: [{ fromStage: "numbers", toStage: "store", condition }],
  });
  const source = await setup.source();
  await source.push(numbers(1));
  // An open producer would dial during the restart, and grpc-js keeps a timer after a refused dial.
  await source.close();
  const { code, stdout } = await run("status", "--check");
  assertMatch(stdout, /^Problem at line\/numbers on router 1 \(warning, dead/m);
  assertEquals([code, (await run("status")).code], [1, 0]);

  await run("letters", "discard", "--pipeline", "line", "--yes");
  assertEquals((await run("status", "--check")).code, 0);
  await setup.router.close();
  await setup.boot(new URL(setup.url).host);
  assertMatch((await run("problems")).stdout, /Z .*Z .*dead_letters/);
});

Deno.test("a sidecar that does not answer is a problem", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await setup.own(
    new Sidecar({
      sidecarId: "well",
      routers: setup.url,
      grpcAddr: "127.0.0.1:0",
      httpAddr: "",
    }),
  ).start();
  assertEquals((await admin.problems()).open, []);
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  listener.close();
  await setup.own(await CoordinatorClient.connect(setup.url)).register({
    sidecarId: "silent",
    sidecarEndpoint: `http://127.0.0.1:${listener.addr.port}`,
  });
  const { open, undecidedMs } = await admin.problems();
  assertEquals(undecidedMs > 0, true);
  assertEquals(
    open.map(({ kind, subject }) => [kind, subject]),
    [["no_news", "sidecar silent"]],
  );
});

Deno.test("status --check fails if the router refuses the list", async () => {
  const errors: unknown[] = [];
  const problems = new StatusProblems({
    words: [],
    flags: { isSet: () => true, text: () => undefined },
    fail: (error: unknown) => errors.push(error),
  } as unknown as Call);
  const refusal = new ConveyorError(Code.PermissionDenied, "no viewer");
  const router = { unary: () => Promise.reject(refusal) };
  await problems.ask(new AdminClient(router as unknown as Transport));
  problems.check();
  assertMatch(errors.join(), /no viewer/);
});
