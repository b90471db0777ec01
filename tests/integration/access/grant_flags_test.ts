/** `apply --dry-run` names the grants that a router has only to an operator without limits. */
import { assertEquals } from "@std/assert";
import { RouterServer } from "@conveyor/grpc";
import { tokenOf, tokensFor } from "../../fixtures/net/role_tokens.ts";
import { teamToken, teamTokens } from "../../fixtures/net/team_tokens.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

Deno.test("a dry run shows a router's grants to no viewer and no team", {
  sanitizeOps: false,
  sanitizeResources: false,
}, async () => {
  using folder = new OnceFolder().pipeline({
    in: { source: "in" },
    out: { sink: { url: "http://127.0.0.1:2" } },
  });
  await using router = new RouterServer({
    grpcAddr: "127.0.0.1:0",
    httpAddr: "",
    dataDir: `${folder.path}/data`,
    settings: {
      access: {
        tokens: tokensFor() + teamTokens("shop"),
        nodeToken: tokenOf("node"),
      },
      connectors: { hosts: ["localhost:1"] },
    },
  });
  const url = `http://${(await router.start()).grpc}`;
  const hostsFor = async (token: string) => {
    const line = `apply --dry-run -f p.yaml --router ${url} --bearer-token`;
    const words = [...line.split(" "), token];
    const { stderr } = await runInProcess("conveyor", words, {
      cwd: folder.path,
    });
    return /--connector-hosts=([^'\s]+)/.exec(stderr)?.[1];
  };
  assertEquals(await hostsFor(tokenOf("operator")), "localhost:1,127.0.0.1:2");
  for (const token of [tokenOf("viewer"), teamToken("shop", "operator")]) {
    assertEquals(await hostsFor(token), "127.0.0.1:2");
  }
});
