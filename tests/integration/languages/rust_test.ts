/** Goal: programs on tonic need only the generated stubs. Method: the manual's services and commands. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { RegistryClient } from "../../../clients/registry_client.ts";
import { copyDependencies, rust } from "../../fixtures/servers/grpc_rust.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { opensslMissing } from "../../fixtures/net/authority.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  line,
  numberOf,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";
import { until } from "../../fixtures/time/until.ts";
import { failingHandlerSteps, plant, poison } from "./failing_handlers.ts";
import { assertTurnsAway } from "./own_name.ts";
import { runsWithTransportOptions } from "./rust_transport.ts";
import {
  days,
  expected,
  linesOf,
  runPage,
  weatherSteps,
} from "./weather_steps.ts";

testOrSkip(rust.missing, "the four services in Rust", async (t) => {
  using project = new LanguageProject(rust);
  await project.shell.output(copyDependencies);
  await runPage(project);
  await t.step("cargo fmt and clippy pass", async () => {
    await project.shell.output(
      "cargo fmt --check; cargo clippy -- -D warnings",
    );
  });
  await weatherSteps(t, project);
  await t.step(
    "the transform keeps its lease, and registers again",
    () => staysRegistered(project),
  );
  await t.step(
    "the producer repeats a call whose connection broke",
    () => pushesAgain(project),
  );
  await t.step(
    "a program opens its streams before it sends",
    () => opensStreams(project),
  );
  // The last steps change the examples.
  await t.step("the sink panics", async (t) => {
    const panic = `assert_ne!(record.payload, b"${poison}");`;
    plant(project, "src/bin/sink.rs", "let mut result =", panic);
    await project.shell.output("cargo build");
    await failingHandlerSteps(t, project);
  });
  await t.step({
    name: "the days pass with TLS, gzip and keepalive pings",
    ignore: opensslMissing !== undefined,
    fn: () => runsWithTransportOptions(project),
  });
});

async function staysRegistered(project: LanguageProject): Promise<void> {
  await using setup = await RouterSetup.start();
  const registry = setup.own(await RegistryClient.connect(setup.url));
  const router = new URL(setup.url);
  await using proxy = new TcpProxy(Number(router.port));
  const port = freePort();
  const command = await blockUnder(
    "docs/tasks/rust.md",
    "Register with a router",
  );
  await using _transform = await project.start(
    command.trim().replace(
      /\b500[56]1/g,
      (found) => `${found === "50061" ? port : proxy.port}`,
    ),
    port,
  );
  const isListed = async () => (await registry.listServices()).length === 1;
  await until(isListed);
  // Its lease lasts three heartbeats.
  await until(async () => {
    const { lastHeartbeat, registeredAt } = (await registry.listServices())[0]!;
    return lastHeartbeat!.seconds - registeredAt!.seconds > 3;
  });
  assertEquals(proxy.accepted, 1);
  proxy.kill();
  await until(async () => !await isListed());
  proxy.restart();
  await until(isListed);

  const stored: unknown[] = [];
  await setup.sink("store", ({ payload }) => {
    stored.push(JSON.parse(new TextDecoder().decode(payload)));
  });
  await (await setup.admin()).createPipeline(line("wet", "store"));
  const week = days.slice(0, 7);
  project.write("week.jsonl", linesOf(week));
  await project.shell.output(
    `${rust.command("producer")} ${router.host} numbers <week.jsonl`,
  );
  assertEquals(stored, week.flatMap(expected).map(({ day }) => day));
  await assertTurnsAway(port, "wet");
}

async function pushesAgain(project: LanguageProject): Promise<void> {
  await using setup = await RouterSetup.start();
  await using proxy = new TcpProxy(Number(new URL(setup.url).port));
  const stored: number[] = [];
  await setup.sink("store", (record) => {
    if (stored.push(numberOf(record)) === 2) proxy.cut();
  });
  await (await setup.admin()).createPipeline(line("store"));
  const push = `seq 3 | ${rust.command("producer")} 127.0.0.1:${proxy.port}`;
  await project.shell.output(`${push} numbers`);
  assertEquals(stored, [1, 2, 2, 3]);

  const refused = await project.shell.run(`${push} ''`);
  assertEquals(refused.code, 1);
  assertStringIncludes(refused.stderr, "invalid argument");
}

async function opensStreams(project: LanguageProject): Promise<void> {
  await project.shell.output(
    `cp '${import.meta.dirname}/rust_opens.rs' src/bin/opens.rs; cargo build`,
  );
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  await (await setup.admin()).createPipeline(line("store"));
  await project.shell.output(`timeout 60 target/debug/opens ${setup.url}`);
  assertEquals(stored, [7]);
}
