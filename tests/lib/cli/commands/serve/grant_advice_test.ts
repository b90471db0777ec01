import { assertEquals } from "@std/assert";
import { loadGiven } from "../../../../../lib/pipelines/files/pipeline_file.ts";
import { grantAdvice } from "../../../../../lib/cli/commands/serve/grant_advice.ts";
import { Grants } from "../../../../../lib/router/hosting/stages/grants.ts";

Deno.test("grantAdvice() names all that a router on a network lacks, and nothing on loopback", async () => {
  const code = "export default (record) => record",
    secrets = { key: "${file:/run/key}" };
  const { plan } = await loadGiven({
    id: "a",
    stages: [
      { id: "in", connector: { file: { path: "inbox/*.csv", types: "auto" } } },
      { id: "ask", function: { code, secrets, hosts: ["api.example.com"] } },
      {
        id: "out",
        connector: { postgres: { url: "${env:PG_URL}", table: "a" } },
      },
    ],
    edges: ["in -> ask -> out"],
  });
  assertEquals(
    (await grantAdvice([plan], new Grants(false)))!.split("\n").slice(1, 3),
    [
      "To serve only this machine, set: --listen-addr=127.0.0.1:50051",
      "To grant what the pipelines use, set: --connector-env=PG_URL '--connector-dirs=inbox,/run/key' --connector-hosts=api.example.com:443",
    ],
  );
  assertEquals(await grantAdvice([plan], new Grants(true)), undefined);
});
