/** `serve --disable-removed`. Each "pod" has its own files and data directory, and all share one router's state. */
import { assertEquals } from "@std/assert";
import { AdminClient } from "../../../../../lib/pipelines/apply/admin_client.ts";
import { ServedFiles } from "../../../../../lib/cli/commands/serve/served_files.ts";
import { routerParts } from "../../../../../lib/router/router_parts.ts";
import { RouterServer } from "../../../../../lib/router/router_server.ts";
import { inFolder } from "../../../../fixtures/process/in_folder.ts";

/** `head` is the id, and further keys. */
const fileOf = (head: string) =>
  `{ id: ${head}, enabled: true, stages: [{ id: in, source: s }, { id: out, sink: t, own_keys: true }], edges: [in -> out] }`;

/** Starts a pod with these files, or without a folder. Resolves with the ids of the enabled pipelines. */
type Start = (
  pod: string,
  heads?: string[],
  disablesRemoved?: boolean,
) => Promise<string>;

function test(
  name: string,
  run: (
    start: Start,
    router: RouterServer,
    admin: AdminClient,
  ) => Promise<void>,
): void {
  Deno.test(name, () =>
    inFolder(async (dir) => {
      await using router = new RouterServer({
        grpcAddr: "127.0.0.1:0",
        httpAddr: "",
        dataDir: `${dir}/data`,
      });
      const { grpc } = await router.start();
      await using admin = await AdminClient.connect(`http://${grpc}`);
      const start: Start = async (pod, heads, disablesRemoved = true) => {
        const path = heads && Deno.makeTempDirSync({ dir });
        heads?.forEach((head, at) =>
          Deno.writeTextFileSync(`${path}/${at}.yaml`, fileOf(head))
        );
        const dataDir = `${dir}/${pod}`;
        Deno.mkdirSync(dataDir, { recursive: true });
        routerParts.set(router, { ...routerParts.get(router)!, dataDir });
        const files = new ServedFiles(
          { path, watches: false, disablesRemoved },
          router,
        );
        await files.start().finally(() => files.close());
        return (await admin.listPipelines()).map(({ id }) => id).join();
      };
      await run(start, router, admin);
    }));
}

test("a pod with old files undoes no rollout, but a rollback does", async (start) => {
  await start("1", ["a", "b"]);
  await start("2", ["a", "b"]);
  assertEquals(await start("2", ["a", "c"]), "a,c");
  assertEquals(await start("1", ["a", "b"]), "a,c");
  assertEquals(await start("2", ["a", "b"]), "a,b");
});

test("the last pipeline goes with its file or its folder, and only with the option", async (start) => {
  await start("1", ["a", "b"]);
  assertEquals(await start("1", ["a"], false), "a,b");
  assertEquals(await start("1", []), "");
  assertEquals(await start("1", ["a"]), "a");
  assertEquals(await start("1"), "");
});

test(
  "a pipeline that was applied or enabled by hand keeps running",
  async (start, router, admin) => {
    await start("1", ["a", "b"]);
    await start("2", ["a", "b"]);
    await router.apply(fileOf("a, name: edited"));
    await router.apply(fileOf("c"));
    assertEquals(await start("1", []), "a,c");
    await admin.enablePipeline("b");
    assertEquals(await start("2", []), "a,b,c");
  },
);

test("a wrong file and a rename disable nothing", async (start, router) => {
  await start("1", ["a"]);
  assertEquals(await start("1", ["["]), "a");
  assertEquals(await start("1", ["b, was: a"]), "b");
  const { history } = routerParts.get(router)!.replicated.state;
  assertEquals(history.of("a").map(({ kind }) => kind), ["updated", "created"]);
  assertEquals(await start("1", []), "");
});
