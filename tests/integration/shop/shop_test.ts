/**
 * Runs the files of docs/shop/ from the installed package. It needs npm's registry. The arguments name
 * the runtimes, and the default is `node`. With `long`, each shop also outlasts its leases and its
 * credit. With `idle`, it outlasts the ten minutes after which a server closes an idle connection.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { connectionIdleMs } from "../../../lib/core/net/rpc/server_options.ts";
import { filesAt, readSource } from "../../../lib/pack/package_files.ts";
import { creditTtlMs } from "../../../lib/core/limits.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { blocksOf } from "../../fixtures/manual/page_blocks.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { Customers } from "./customers.ts";
import { parts, ShopProcesses } from "./processes.ts";
import {
  commandOf,
  install,
  page,
  pathOf,
  type Runtime,
  runtimes,
} from "./project.ts";
import { causeFaults, checkMemory, outlastTimers } from "./trial.ts";

const named = Deno.args.filter((name) => name in runtimes);
const silenceMs = Math.max(
  Deno.args.includes("long") ? creditTtlMs + 10_000 : 0,
  Deno.args.includes("idle") ? connectionIdleMs + 10_000 : 0,
);

Deno.test("the shop's page shows the code of its files", () => {
  const code = filesAt("docs/shop").map(readSource).join("\n");
  const blocks = blocksOf(page, "ts ignore");
  assert(blocks.length > 0);
  for (const block of blocks) assertStringIncludes(code, block);
});

testOrSkip(
  postgresMissing,
  `the shop stores each confirmed order once (SEED=${testSeed})`,
  (t) =>
    inFolder(async (parent) => {
      const folder = await install(parent);
      await t.step("its types are right", async () => {
        await new Shell(folder).output(
          `node_modules/.bin/tsc --strict --noEmit --skipLibCheck --module nodenext \
            --allowImportingTsExtensions --types node *.ts`,
        );
      });
      await t.step("the page's commands work", () => followPage(folder));
      for (const name of named.length > 0 ? named : ["node"]) {
        await t.step(`under ${name}`, () => runShop(folder, runtimes[name]!));
      }
    }),
);

async function followPage(folder: string): Promise<void> {
  await using database = await PostgresServer.start();
  const [grpc, http, web] = freePorts(3);
  const run = (await blockUnder(page, "Run"))
    .replace(":50051", `:${grpc}`)
    .replace(":9464", `:${http}`)
    .replace(":3000", `:${web}`);
  const output = await new Shell(folder, {
    CONVEYOR_ROUTER: `http://127.0.0.1:${grpc}`,
    DATABASE_URL: database.url,
    PATH: pathOf(folder),
    PORT: `${web}`,
  }).output(`trap 'kill -9 $(jobs -p)' ERR
    ${run}${await blockUnder(page, "Shut down")}`);
  assertStringIncludes(output, "Thank you");
  assertEquals(
    [...await database.sql`select key, cents from orders`],
    [{ key: "order-1", cents: 900 }],
  );
}

async function runShop(folder: string, runtime: Runtime): Promise<void> {
  const command = await commandOf(runtime);
  await new Shell(folder).output(`rm -rf data; ${command} ${runtime.test}`);
  await using database = await PostgresServer.start();
  await using shop = new ShopProcesses(
    folder,
    database.url,
    `${command} ${runtime.run}`,
  );
  const customers = new Customers(shop.url, seededRandom(testSeed));
  const trial = { shop, customers, database };
  try {
    await shop.open();
    await causeFaults(trial, seededRandom(testSeed));
    await checkMemory(trial);
    if (silenceMs > 0) await outlastTimers(trial, silenceMs);
    for (const part of parts.toReversed()) await shop.stop(part, "SIGTERM");
    await customers.check(database.sql);
  } catch (cause) {
    const logs = parts.map((it) => `${it}:\n${shop.output(it).slice(-2_000)}`);
    throw new Error(logs.join("\n"), { cause });
  }
}
