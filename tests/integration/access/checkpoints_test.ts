/** `conveyor checkpoints` at a router with tokens, for an operator and for teams. */
import { assertEquals, assertMatch } from "@std/assert";
import { AdminClient, CheckpointClient, RouterServer } from "@conveyor/grpc";
import { checkpointOf } from "../../../lib/sdk/cursors/cursor_store.ts";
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
          [operator, "conveyor/letters/1 --yes", 78, /routers keep their own/],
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
