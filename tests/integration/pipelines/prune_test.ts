/** `apply --prune` and `backup restore` name the replication slots of the pipelines that they remove. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(postgresMissing, "a removed pipeline and its slot", async () => {
  await using server = await PostgresServer.start();
  await using router = await HostedRouter.start();
  const { sql, url } = server;
  await sql`create table t (id int primary key)`;
  const slots = async () =>
    (await sql`select slot_name from pg_replication_slots`)
      .map(({ slot_name }) => slot_name);
  const file = (id: string, slot: string) => `id: ${id}
enabled: true
stages:
  - { id: in, connector: { postgres: { url: "${url}", tables: [t], slot: ${slot} } } }
  - { id: out, connector: log }
edges: [in -> out]
`;
  const prune = (text: string) => {
    Deno.writeTextFileSync(`${router.folder}/new.yaml`, text);
    return router.ctl("apply", "-f", "new.yaml", "--prune", "--yes");
  };
  await router.ctl("backup", "create", "empty");
  await router.apply(file("old", "first"));

  const renamed = await prune(file("new", "first"));
  assertEquals(renamed.code, 78, renamed.stderr);
  assertStringIncludes(renamed.stderr, 'which pipeline "new" names too');
  assertEquals(await slots(), ["first"]);

  const { stdout, stderr } = await prune(file("new", "second"));
  assertEquals(stdout.trimEnd().split("\n"), [
    'pipeline "old" would be removed, with replication slot "first"',
    'pipeline "new" created',
    'pipeline "old" removed',
  ], stderr);
  assertEquals(await slots(), ["second"]);

  const restored = await router.ctl("backup", "restore", "empty");
  assertStringIncludes(restored.stdout, 'pipeline "new" removed');
  assertStringIncludes(restored.stderr, 'leaves replication slot "second"');
  assertEquals(await slots(), ["second"]);
  await router.process.line("action=backup restore snapshot=empty removed=new");
});
