/**
 * Goal: the pages on running routers work as written, and print what they show. Method: their blocks are typed into
 * a shell, in an empty folder. Free ports on loopback replace the addresses.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import {
  blockUnder,
  root,
  withCommand,
} from "../../fixtures/manual/manual_blocks.ts";
import { Recipe, sectionsOf } from "../../fixtures/manual/recipe.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";

const freeAddress = () => `127.0.0.1:${freePort()}`;

/** Tests a page of `docs/tasks`, or one of its sections. `http` is the URL of the router's HTTP port. */
function testPage(
  name: string,
  [page, heading]: readonly [string, string?],
  check: (recipe: Recipe, http: string) => Promise<void>,
): void {
  Deno.test(name, () =>
    inFolder(async (folder) => {
      const [grpc, http] = [freeAddress(), freeAddress()];
      const text = Deno.readTextFileSync(`${root}docs/tasks/${page}.md`)
        .replaceAll("127.0.0.1:50051", grpc).replaceAll("127.0.0.1:9464", http);
      const blocks = heading ? sectionsOf(text).get(heading)! : text;
      await using recipe = new Recipe(blocks, folder, {
        ...withCommand,
        NO_COLOR: "1",
        CONVEYOR_LISTEN_ADDR: grpc,
        CONVEYOR_HTTP_ADDR: http,
        CONVEYOR_ROUTER: grpc,
        CONVEYOR_TIMEOUT_MS: "60000",
      });
      await check(recipe, `http://${http}`);
    }));
}

function pipeline(id: string, sink: string): string {
  return `id: ${id}
enabled: true
stages: [{ id: read, source: shop }, { id: store, ${sink} }]
edges: [read -> store]`;
}

testPage(
  "the page on operations works, and its backup restores a deleted pipeline",
  ["operations"],
  async (recipe) => {
    const output = await recipe.run();
    for (const word of ["is valid", "created", "disabled", "deleted"]) {
      assertStringIncludes(output, `pipeline "greetings" ${word}`);
    }
    const backup = await blockUnder("docs/tasks/operations.md", "Backup");
    await recipe.shell(backup.trim().split("\n").at(-1)!);
    assertStringIncludes(
      await recipe.shell("conveyor get greetings"),
      "service_name: people",
    );
  },
);

testPage(
  "the page on upgrades writes its backup to a file",
  ["upgrade", "The steps"],
  async (recipe) => {
    await recipe.shell("conveyor serve &");
    await recipe.shell(await blockUnder("docs/tasks/upgrade.md", "The steps"));
    await recipe.shell("test -s before-upgrade.snapshot");
  },
);

testPage(
  "three founders begin a cluster with the command in the manual",
  ["cluster", "Start a cluster"],
  async (recipe) => {
    const [start] = /^conveyor serve .*/m.exec(
      await blockUnder("docs/tasks/cluster.md", "Start a cluster"),
    )!;
    const hosts = [1, 2, 3].map((number) => `10.0.0.${number}:50052`);
    const commands = hosts.map((host, at) =>
      `${start.replace(hosts[0]!, host)} --raft-addr ${host} --data-dir ${at}` +
      (at > 0 ? ` --listen-addr ${freeAddress()} --http-addr off &` : " &")
    );
    recipe.replace(start, ["conveyor access init", ...commands].join("\n"));
    const addresses = hosts.map(freeAddress).sort();
    hosts.forEach((host, at) => recipe.replace(host, addresses[at]!));
    await recipe.run();
  },
);

testPage(
  "the page on Git applies a folder, and rolls a change back",
  ["git"],
  async (recipe) => {
    recipe.write("old.yaml", pipeline("old", "connector: log"));
    recipe.write("first.yaml", pipeline("orders", "sink: first"));
    recipe.write("pipelines/orders.yaml", pipeline("orders", "sink: second"));
    await recipe.shell(
      "conveyor serve & conveyor apply -f old.yaml first.yaml",
    );
    assertStringIncludes(await recipe.run(), 'pipeline "orders" updated');
    assert(!/^old /m.test(await recipe.shell("conveyor list")));
    assertStringIncludes(
      await recipe.shell("conveyor get orders"),
      "service_name: first",
    );
  },
);

testPage(
  "a router with the tokens of the manual refuses a caller without one",
  ["access", "Tokens and roles"],
  async (recipe) => {
    await recipe.shell("conveyor access init");
    await recipe.run();
    const nodes = await recipe.shell("conveyor serve & conveyor nodes");
    assertStringIncludes(nodes, "HEALTHY");
    // This caller knows the authority, but finds no token.
    await recipe.shell(`mkdir caller; cd caller
      export CONVEYOR_ROUTER=https://$CONVEYOR_ROUTER
      export CONVEYOR_TLS_CA=../access/operator/ca.pem
      conveyor services && exit 1; [ $? = 77 ]
      CONVEYOR_BEARER_TOKEN=$(cat ../checkout.token) conveyor services`);
  },
);

testPage(
  "the command in the manual serves the dashboard",
  ["dashboard"],
  async (recipe, http) => {
    await recipe.run();
    await recipe.shell("conveyor nodes");
    const answer = await fetch(http);
    assertEquals(answer.status, 200);
    assertStringIncludes(await answer.text(), "<html");
  },
);

testPage(
  "trace prints what the manual shows for a record that waits",
  ["traces", "Follow one record"],
  async (recipe) => {
    const source = "connector: { generate: { count: 1 } }";
    recipe.write(
      "billing.yaml",
      pipeline("billing", "sink: store").replace("source: shop", source),
    );
    await recipe.shell(`conveyor serve --drain-timeout-ms 1 &
      conveyor apply -f billing.yaml
      until conveyor trace billing/read 1 | grep UNAVAILABLE; do kill -0 $!; done`);
    await recipe.run();
  },
);
