/**
 * Goal: a command that is refused for its role changes nothing. Method: each command of `ctl` runs with each role
 * that may not run it, at two routers with a pipeline, dead letters, offsets and a snapshot.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { type Role, roles } from "../../../lib/core/net/access/roles.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { lines } from "../../fixtures/net/command_roles.ts";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("a command that is refused for its role changes nothing", (t) =>
  inFolder(async (folder) => {
    await using api = new LoopbackApi(() => new Response("", { status: 422 }));
    const pipeline = (id: string) =>
      JSON.stringify({
        id,
        enabled: true,
        stages: [
          { id: "in", source: "in" },
          {
            id: "send",
            connector: { http: { url: api.url, dead_letter_statuses: [422] } },
          },
        ],
        edges: ["in -> send"],
      });
    const files = {
      "tokens": tokensFor(),
      "node": tokenOf("node"),
      "p.json": pipeline("p"),
      "other.json": pipeline("other"),
      "rows.jsonl": "1\n2\n",
    };
    for (const [name, text] of Object.entries(files)) {
      await Deno.writeTextFile(`${folder}/${name}`, text, { mode: 0o600 });
    }
    await using cluster = await RouterCluster.start(2, {}, [
      ...["--tokens-file", `${folder}/tokens`],
      ...["--node-token-file", `${folder}/node`],
    ]);
    const run = (role: Role, line: string) =>
      ctl([
        ...line.split(" "),
        ...["--router", cluster.urls[1]!, "--bearer-token", tokenOf(role)],
      ], { cwd: folder });
    const operate = async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await run("operator", line);
      assertEquals(code, 0, stderr);
      return stdout;
    };
    await operate("apply -f p.json");
    {
      const bearerToken = tokenOf("source");
      await using source = await SourceClient.connect(cluster.urls[1]!, "in", {
        bearerToken,
      });
      await source.push(numbers(2));
    }
    await operate("backup create first");
    await operate("backup download first saved");
    await until(async () => /^0 +[1-9]/m.test(await operate("offsets in")));
    const views = ["list", "history p", "offsets in", "backup list"];
    const state = async () => ({
      views: await Promise.all(views.map(operate)),
      ownLetters: await operate("letters list --scope named -o json"),
      nodes: (await operate("nodes")).replace(/ +\d+$/gm, ""),
      requests: api.requests.length,
      saved: await Deno.readFile(`${folder}/saved`),
    });
    assertEquals(JSON.parse((await state()).ownLetters).length, 2);

    for (const [line, permitted] of Object.entries(lines)) {
      await t.step(line, async () => {
        const before = await state();
        for (const role of roles) {
          if (role === "operator" || permitted.includes(role)) continue;
          const { code, stderr } = await run(role, line);
          assertEquals(code, 77, `${role}: ${stderr}`);
          assertMatch(stderr, /needs the role/);
        }
        assertEquals(await state(), before);
      });
    }
  }));
