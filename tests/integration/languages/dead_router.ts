/** A producer with two addresses, of which the first goes silent and closes no connection. */
import { assertEquals } from "@std/assert";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { line, RouterSetup } from "../../fixtures/routers/router_setup.ts";
import type { LanguageProject } from "../../fixtures/services/language_project.ts";
import { until } from "../../fixtures/time/until.ts";

export async function leavesDeadRouter(
  project: LanguageProject,
): Promise<void> {
  await using setup = await RouterSetup.start();
  const stored = await setup.store();
  await (await setup.admin()).createPipeline(line("store"));
  const { host, port } = new URL(setup.url);
  await using first = new TcpProxy(Number(port));
  const input = "echo 1; until [ -e silent ]; do sleep 0.1; done; echo 2";
  const routers = `127.0.0.1:${first.port},${host}`;
  const pushing = project.shell.output(
    `(${input}) | ${project.language.command("producer")} ${routers} numbers`,
  );
  await until(() => stored.includes(1));
  first.hold();
  project.write("silent", "");
  await until(() => stored.includes(2));
  await pushing;
  // If the answer to the first event was still on its way, that event is sent again.
  assertEquals(stored.filter((n) => n !== 1), [2]);
}
