/** The source checks a body's JSON, and a sink relies on that. The sink must still check all other payloads. */
import { assertEquals } from "@std/assert";
import { httpSource } from "../../../lib/connectors/http/definition.ts";
import { recordsOfRequest } from "../../../lib/connectors/http/request_records.ts";
import { bytesOf, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";

const json = "application/json";

Deno.test("the source marks only a body that it has found to be one line of JSON", () => {
  const isMarked = (body: string, type = json, given = {}) =>
    recordsOfRequest(
      new Headers({ "content-type": type }),
      "/",
      "",
      bytesOf(body),
      optionsOf(httpSource, { listen: "127.0.0.1:1", ...given }),
    ).isJsonLines;
  assertEquals(isMarked('{"a": "\\n"}'), true);
  for (const body of ["", "{", "1 2", "[1,\n2]", "[1,\r2]", "[NaN,\n1]"]) {
    assertEquals(isMarked(body), false, body);
  }
  assertEquals(isMarked("{", "text/plain"), false);
  assertEquals(isMarked("{", json, { format: "raw" }), false);
});

/** Webhooks go through `between` into a file. The sink waits until it has two records for a call. */
async function intoFile(router: EmbeddedRouter, ...between: object[]) {
  const listen = `127.0.0.1:${freePort()}`, path = `${router.folder}/out.jsonl`;
  const stages = [{ id: "in", connector: { http: { listen } } }, ...between, {
    id: "out",
    connector: { file: { path } },
    batch: { max_records: 2, linger: "1m" },
    on_error: "dead_letter",
  }] as { id: string }[];
  const edges = [stages.map(({ id }) => id).join(" -> ")];
  await router.apply(JSON.stringify({ id: "p", enabled: true, stages, edges }));
  return {
    async post(body: string, type = json): Promise<string> {
      const response = await fetch(`http://${listen}`, {
        method: "POST",
        body,
        headers: { "content-type": type },
      });
      return `${response.status} ${await response.text()}`;
    },
    lines: () => Deno.readTextFileSync(path).trimEnd().split("\n").sort(),
  };
}

const accepted = '200 {"accepted":1}';

Deno.test("a sink checks a payload that shares its call with a checked one", async () => {
  await using router = await EmbeddedRouter.start();
  const { post, lines } = await intoFile(router);
  const answers = [post("1")];
  await until(async () =>
    Number((await router.stage("p", "in"))?.recordsProcessed) > 0
  );
  answers.push(post("no\nJSON", "text/plain"));
  await Promise.all(answers);
  answers.push(post("2"), post("[3,\n4]"));
  await Promise.all(answers);
  answers.push(post("5"), post("{", "text/plain"));
  assertEquals(await Promise.all(answers), Array(6).fill(accepted));
  assertEquals(lines(), ["1", "2", "5", "[3,4]"]);
});

Deno.test("a sink checks what a function has made of a checked payload", async () => {
  await using router = await EmbeddedRouter.start();
  const { post, lines } = await intoFile(router, {
    id: "cut",
    function:
      "export default (it) => { it.text = it.text.slice(1); return it; }",
  });
  assertEquals(await Promise.all([post("12"), post("[1]")]), [
    accepted,
    accepted,
  ]);
  assertEquals(lines(), ["2"]);
});
