/** Checkpoints at a router with tokens: what operators, teams, sources and services can do with them. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AdminClient, CheckpointClient, RouterServer } from "@conveyor/grpc";
import { Code } from "../../../lib/base/errors.ts";
import {
  checkpointOf,
  cursorIn,
} from "../../../lib/sdk/cursors/cursor_store.ts";
import { serveSink, serveSource } from "../../../lib/sdk/mod.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { teamToken, teamTokens } from "../../fixtures/net/team_tokens.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test(
  "checkpoints lists, shows and deletes the state of services, and no cursor",
  {
    sanitizeOps: false,
    sanitizeResources: false,
  },
  () =>
    inFolder(async (folder) => {
      const tokens = tokensFor() + teamTokens("shop");
      await using router = new RouterServer({
        grpcAddr: "127.0.0.1:0",
        httpAddr: "",
        dataDir: `${folder}/data`,
        settings: { access: { tokens, nodeToken: tokenOf("node") } },
      });
      const url = `http://${(await router.start()).grpc}`;
      const as = (token: string) => (line: string) =>
        runInProcess("conveyor", [
          ...line.split(" "),
          ...["--router", url, "--bearer-token", token],
        ], {});
      const operator = as(tokenOf("operator"));
      const shop = as(teamToken("shop", "operator"));
      const listed = async (run: typeof shop) =>
        JSON.parse((await run("checkpoints -o json")).stdout)
          .map((each: { service_id: string }) => each.service_id);

      const root = { bearerToken: tokenOf("operator") };
      await using client = await CheckpointClient.connect(url, root);
      await using admin = await AdminClient.connect(url, root);
      const data = new TextEncoder().encode("runs: 2");
      await client.saveCheckpoint({ serviceId: "shop-count", data });
      await client.saveCheckpoint({
        serviceId: "hr",
        data: Uint8Array.of(255),
      });
      const cursor = { cursor: "7", reserved: 9n, epoch: 0 };
      await client.saveCheckpoint(checkpointOf("shop-events", 0, cursor));
      const written = `${folder}/out.txt`;
      await Deno.writeTextFile(`${folder}/in.txt`, "a\n");
      await admin.apply({
        id: "shop-p",
        enabled: true,
        stages: [
          { id: "in", connector: { file: { path: `${folder}/in.txt` } } },
          { id: "out", connector: { file: { path: written } } },
        ],
        edges: ["in -> out"],
      });
      await until(async () =>
        (await client.resumePositions("shop-p/in")).size > 0
      );

      assertEquals(await listed(operator), ["hr", "shop-count", "shop-events"]);
      assertEquals(await listed(shop), ["shop-count", "shop-events"]);
      assertMatch(
        (await shop("checkpoints shop-count")).stdout,
        / 7 .*^runs: 2$/ms,
      );
      assertMatch(
        (await operator("checkpoints hr")).stdout,
        /^Base64: \/w==$/m,
      );

      for (
        const [run, words, code, reason] of [
          [shop, "shop-count", 64, /state of 7 bytes.*--yes/],
          [shop, "hr --yes", 77, /is limited to shop-\*/],
          [as(tokenOf("service")), "hr --yes", 77, /operator/],
          [shop, "shop-none", 1, /has no checkpoint/],
          [shop, "shop-events", 78, /"conveyor offsets reset shop-events /],
          [operator, "conveyor/letters/1 --yes", 78, /routers keep a router/],
        ] as const
      ) {
        const ended = await run(`checkpoints delete ${words}`);
        assertEquals(ended.code, code, ended.stderr);
        assertMatch(ended.stderr, reason);
      }
      const { stderr } = await shop("checkpoints delete shop-p/in --yes");
      const reset = await shop(/"conveyor (offsets .*)"/.exec(stderr)![1]!);
      assertEquals(reset.code, 0, reset.stderr);
      await until(() => Deno.readTextFileSync(written) === "a\na\n");

      assertEquals((await shop("checkpoints delete shop-count --yes")).code, 0);
      assertEquals(await client.checkpoint("shop-count"), undefined);
      assertEquals(await listed(operator), ["hr", "shop-events"]);
    }),
);

/** A router with tokens, and a sink that keeps each record with its number. */
async function withShop(work) {
  await inFolder(async (folder) => {
    const got = [];
    const writeBatch = (records) => {
      for (const { id, payload } of records) {
        got.push({
          text: new TextDecoder().decode(payload),
          number: id.sequenceNumber,
        });
      }
    };
    await using sink = await serveSink(
      { writeBatch },
      { address: "127.0.0.1:0", signals: false },
    );
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "",
      dataDir: `${folder}/data`,
      settings: { access: { tokens: tokensFor(), nodeToken: tokenOf("node") } },
    });
    const url = `http://${(await router.start()).grpc}`;
    const root = { bearerToken: tokenOf("operator") };
    await using client = await CheckpointClient.connect(url, root);
    await using admin = await AdminClient.connect(url, root);
    const path = `${folder}/in.txt`;
    await Deno.writeTextFile(path, "a\nb\n");
    await work({
      url,
      client,
      path,
      got,
      gets: (count) => until(() => got.length >= count),
      texts: () => got.map(({ text }) => text).join(""),
      apply: (source = { connector: { file: { path, follow: true } } }) =>
        admin.apply({
          id: "shop",
          enabled: true,
          stages: [
            { id: "in", ...source },
            { id: "out", sink: { url: sink.url } },
          ],
          edges: ["in -> out"],
        }),
      run: (line) =>
        runInProcess("conveyor", [
          ...line.split(" "),
          "--router",
          url,
          "--bearer-token",
          root.bearerToken,
        ], {}),
    });
  });
}

const leaky = { sanitizeOps: false, sanitizeResources: false };

Deno.test(
  "no source or service overwrites the cursor or the offset of a connector",
  leaky,
  () =>
    withShop(async ({ url, client, path, gets, texts, apply, run }) => {
      await apply();
      await gets(2);
      assertEquals((await run("disable shop --drain")).code, 0);
      // The router can still save its last cursor, but with the same numbers.
      const reserved = async () =>
        cursorIn(await client.checkpoint("shop/in"))?.reserved;
      const before = await reserved();
      const start = { reserved: 1n, epoch: 0 };
      for (const role of ["source", "service"]) {
        await using other = await CheckpointClient.connect(url, {
          bearerToken: tokenOf(role),
        });
        for (const call of [
          () => other.saveCheckpoint({ serviceId: "shop/in" }),
          () => other.saveCheckpoint(checkpointOf("shop/in", 0, start)),
          () => other.saveCheckpoint(checkpointOf("shop/in", 1, start)),
          () => other.saveCheckpoint({ serviceId: "conveyor/letters/1" }),
          () => other.commitOffset("shop/in", 0, 2n ** 63n),
        ]) await rejection(call(), Code.InvalidArgument);
        await rejection(
          other.checkpoint("conveyor/letters/1"),
          Code.PermissionDenied,
        );
        await other.saveCheckpoint({ serviceId: "shop/own" });
      }
      assertEquals(await reserved(), before);
      assertEquals(
        (await client.committedPositions("shop/in")).get(0)?.offset,
        2n,
      );
      await Deno.writeTextFile(path, "c\n", { append: true });
      assertEquals((await run("enable shop")).code, 0);
      await gets(3);
      assertEquals(texts(), "abc");
    }),
);

Deno.test(
  "a source of the kit goes on from the cursor that it has saved with its token",
  leaky,
  () =>
    withShop(async ({ url, client, gets, texts, apply }) => {
      const serve = (letters) =>
        serveSource({
          async *read({ cursor = "" }) {
            for (const it of letters.filter((it) => it > cursor)) {
              yield { cursor: it, payload: new TextEncoder().encode(it) };
            }
          },
        }, {
          address: "127.0.0.1:0",
          signals: false,
          sourceId: "shop/events",
          register: {
            router: url,
            connect: { bearerToken: tokenOf("service") },
            service: { serviceId: "events-1", name: "events" },
          },
        });
      await apply({ source: "events" });
      {
        await using _ = await serve(["a", "b"]);
        await until(async () =>
          cursorIn(await client.checkpoint("shop/events"))?.cursor === "b"
        );
      }
      await using _ = await serve(["a", "b", "c"]);
      await gets(3);
      assertEquals(texts(), "abc");
    }),
);

Deno.test(
  "checkpoints delete takes the cursor of a deleted pipeline, and no number is used twice",
  leaky,
  () =>
    withShop(async ({ client, got, gets, texts, apply, run }) => {
      await apply();
      await gets(2);
      assertEquals((await run("disable shop --drain")).code, 0);
      assertEquals((await run("checkpoints delete shop/in --yes")).code, 78);
      assertEquals((await run("delete shop")).code, 0);
      const { reserved } = cursorIn(await client.checkpoint("shop/in"));
      const unconfirmed = await run("checkpoints delete shop/in");
      assertMatch(unconfirmed.stderr, /lose its cursors.*--yes/);
      assert(await client.checkpoint("shop/in"));
      assertEquals((await run("checkpoints delete shop/in --yes")).code, 0);
      assertEquals(await client.checkpoint("shop/in"), undefined);
      assertEquals((await run("checkpoints delete shop/in --yes")).code, 1);
      await apply();
      await gets(4);
      assertEquals(texts(), "abab");
      assert(got[2].number >= reserved, `${got[2].number} was reserved`);
    }),
);
