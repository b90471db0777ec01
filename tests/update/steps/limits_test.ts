/**
 * Goal: the changelog's steps for the new limits work. Method: each runs on input that 0.1.3 took.
 * `limits/memory` shows the refusals of connections, and `limits/table` that of a large batch.
 */
import { Buffer } from "node:buffer";
import { assertEquals, assertStringIncludes, assertThrows } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { readPipelines } from "../../../lib/apply/pipeline_file.ts";
import { rowsOf } from "../../fixtures/formats/rows.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";

const mib = 2 ** 20;

for (
  const [step, limitMib, args] of [
    ["a higher limit", 512, []],
    ["--buffer-total-bytes", 256, ["--buffer-total-bytes", `${24 * mib}`]],
  ] as const
) {
  Deno.test(`a record of 10 MiB arrives with ${step}`, async () => {
    const env = { CONVEYOR_MEMORY_LIMIT_BYTES: `${limitMib * mib}` };
    await using router = await HostedRouter.start({ env, args });
    const path = `${router.folder}/scans.jsonl`;
    await router.apply(
      chainOf("scans", [{ source: "scans" }, on("file", { path })]),
    );
    await using client = await SourceClient.connect(router.url, "scans");
    await client.push([{ payload: Buffer.from(`"${"a".repeat(10 * mib)}"`) }]);
    assertEquals(Deno.statSync(path).size, 10 * mib + 3);
  });
}

Deno.test("a file with too many tokens is read in two parts", () => {
  const part = (id: string) =>
    `---\n${chainOf(id, [{ source: id }, { sink: id }])}${
      "\n#".repeat(300_000) + "\n"
    }`;
  const parts = [part("a"), part("b")];
  assertThrows(
    () => readPipelines("file", parts.join("")),
    Error,
    "split the file",
  );
  const read = parts.flatMap((text) => readPipelines("file", text));
  assertEquals(read.map(({ config }) => config.id), ["a", "b"]);
});

Deno.test("a line with too many levels is read as text", () => {
  const line = Buffer.from("[".repeat(200_000) + "]".repeat(200_000));
  assertStringIncludes(rowsOf("jsonl", line)[0]!.fault!, "100000 levels");
  assertEquals(Buffer.from(rowsOf("text", line)[0]!.payload), line);
});
