/** The host of connectors if a connector or its router fails, or if a library is missing. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { globSync } from "node:fs";
import { fileURLToPath } from "node:url";
import config from "../../../deno.json" with { type: "json" };
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { runServer } from "../../fixtures/process/server_process.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { ticks, upTo } from "./ticks.ts";

async function withCrashingSink(folder: string): Promise<HostedRouter> {
  const driver = import.meta.resolve(
    "../../../lib/connectors/log/sink.ts",
  );
  const imports = {
    ...config.imports,
    [driver]: import.meta.resolve("../../fixtures/drivers/crashing_sink.ts"),
  };
  await Deno.writeTextFile(`${folder}/map.json`, JSON.stringify({ imports }));
  return await HostedRouter.start({
    deno: [...onLoopback, "--frozen", `--import-map=${folder}/map.json`],
  });
}

Deno.test("a connector that fills its heap loses no record", () =>
  inFolder(async (folder) => {
    await using router = await withCrashingSink(folder);
    await Deno.writeTextFile(`${router.folder}/fill`, "");
    await router.apply(
      ticks('count: 2, rate: 1000, template: "{{n}}"')
        .replace("log", "log, retry: { attempt_timeout: 5s }"),
    );
    await until(() => router.logged.includes("2"));
    assertEquals([...new Set(router.logged)], upTo(2));
  }));

Deno.test("a connector that crashes or blocks shows in the status, restarts without a loss, and leaves the Worker of the others", () =>
  inFolder(async (folder) => {
    await using router = await withCrashingSink(folder);
    const others = ["a", "b", "c"];
    await router.apply(
      others.map((id) =>
        ticks(`rate: 20, template: "${id}{{n}}"`).replace("ticks", id)
      ).join("---\n"),
    );
    const arrived = (
      id: string,
    ) => [
      ...new Set(
        router.logged.flatMap((text) =>
          new RegExp(`^${id}(\\d+)$`).exec(text)?.[1] ?? []
        ),
      ),
    ];
    await until(() => others.every((id) => arrived(id).length > 0));
    await Deno.writeTextFile(`${router.folder}/crash`, "");
    await router.apply(
      ticks('rate: 1000, count: 2, template: "{{n}}"').replace(
        "log",
        "log, retry: { attempt_timeout: 5s }",
      ),
    );
    await until(() =>
      router.process.lines.filter((line) =>
        line.includes("Connector restarts stage=ticks/")
      )
        .length >= 5
    );
    assertStringIncludes(
      (await router.ctl("status", "ticks")).stdout,
      "Connector log crashed: a bug in a library",
    );
    await Deno.rename(`${router.folder}/crash`, `${router.folder}/block`);
    const before = router.process.lines.length;
    await router.process.line("its thread was blocked");
    await Deno.remove(`${router.folder}/block`);
    await until(() => arrived("").length === 2);
    assertEquals(arrived(""), upTo(2));
    for (const id of others) {
      await until(() => arrived(id).length >= 200);
      assertEquals(arrived(id), upTo(arrived(id).length));
    }
    assertEquals(
      router.process.lines.slice(before).filter((line) =>
        /Connector restarts stage=[abc]/.test(line)
      ),
      [],
    );
  }));

Deno.test("the command fetches the library of a connector only when it uses that connector", () =>
  inFolder(async (cache) => {
    const libraries = (): string[] =>
      globSync(`${cache}/npm/*/{*,@*/*}/[0-9]*`).map((path) =>
        path.split("/").at(-2)!
      )
        .filter((name) =>
          /kafka|postgres|^pg|jetstream|redis|aws4|vega/.test(name)
        );
    const conveyor = (...args: string[]) =>
      runServer(args, {
        package: fileURLToPath(new URL("../../../", import.meta.url)),
        script: "clients/ctl/conveyor.ts",
        // The environment can have a proxy or a registry of its own.
        env: { ...Deno.env.toObject(), DENO_DIR: cache },
      });
    await Deno.writeTextFile(`${cache}/ticks.yaml`, ticks("count: 1"));
    assertEquals((await conveyor("once", `${cache}/ticks.yaml`)).code, 0);
    assertEquals(libraries(), []);
    const [port] = freePorts(1);
    const refused = await conveyor(
      "peek",
      `postgres://127.0.0.1:${port}/a`,
      "--table",
      "a",
    );
    assertStringIncludes(refused.stderr, "Connection refused");
    assertEquals(libraries(), ["postgres"]);
  }));

Deno.test("another router continues a hosted source when its router is killed", async () => {
  const addresses = freePorts(3).map((port) => `127.0.0.1:${port}`);
  const peers = addresses.map((address, at) => `${at + 1}=${address}`).join();
  await using stack = new AsyncDisposableStack();
  const routers = await Promise.all(
    addresses.map(async (address, at) =>
      stack.use(
        await HostedRouter.start({
          args: [
            `--node-id=${at + 1}`,
            `--raft-addr=${address}`,
            `--peers=${peers}`,
          ],
        }),
      )
    ),
  );
  await routers[0]!.apply(ticks('rate: 200, template: "{{n}}"'));
  // A sink that starts late logs many records before their first commit.
  let cursor = 0;
  await until(async () => {
    const { stdout } = await routers[0]!.ctl("offsets", "ticks/clock");
    cursor = Number(/after record (\d+)/.exec(stdout)?.[1] ?? 0);
    return cursor > 0;
  });
  const lastAt = ({ logged }: HostedRouter) => Number(logged.at(-1) ?? 0);
  await until(() => routers.some((router) => lastAt(router) >= cursor));
  const owner = routers.toSorted((a, b) => lastAt(b) - lastAt(a))[0]!;
  const all = () => routers.flatMap(({ logged }) => logged);
  const committed = () => all().filter((text) => Number(text) <= cursor);
  owner.process.signal("SIGKILL");
  await owner.process.ended();
  const before = committed();
  await until(() => routers.some((router) => lastAt(router) > lastAt(owner)));
  assertEquals(new Set(all()), new Set(upTo(Math.max(...routers.map(lastAt)))));
  assertEquals(committed(), before, "the next router must start at the cursor");
});
