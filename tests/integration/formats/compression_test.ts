/** zstd in files, and compressed requests, through the command line. */
import { Buffer } from "node:buffer";
import { assertEquals, assertMatch } from "@std/assert";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver as file } from "../../../lib/connectors/file/sink.ts";
import { httpSink } from "../../../lib/connectors/http/definition.ts";
import { driver as http } from "../../../lib/connectors/http/sink.ts";
import { decompressed } from "../../../lib/connectors/shared/http/refused_request.ts";
import {
  unzstd,
  zstdFrame,
} from "../../../lib/connectors/shared/formats/zstd.ts";
import {
  openSink,
  optionsOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const contentOf = (path: string) =>
  textOf(unzstd(Deno.readFileSync(path), 1 << 20));

Deno.test("file reads all frames of zstd, reports a cut file, and writes zstd", async () => {
  using folder = new OnceFolder().pipeline({
    read: { connector: { file: { path: "*.csv.zst" } } },
    write: { connector: { file: { folder: "out", compression: "zstd" } } },
  });
  const frames = ["a\n1\n", "2\n", "3\n"].map((text) =>
    zstdFrame(Buffer.from(text))
  );
  const cut = Buffer.concat(frames).subarray(0, -5);
  Deno.writeFileSync(`${folder.path}/a.csv.zst`, cut);
  const { stdout, stderr } = await folder.run("once p.yaml");
  assertMatch(stdout + stderr, /zstd data is damaged: unexpected end/);
  const names = folder.names("out");
  assertMatch(names[0]!, /\.jsonl\.zst$/);
  assertEquals(
    names.map((name) => contentOf(`${folder.path}/out/${name}`)).join(""),
    '{"a":"1"}\n{"a":"2"}\n',
  );
});

Deno.test("file sink appends to a path with .zst, and cuts off the batch of a crash", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.csv.zst`;
    const options = optionsOf(fileSink, { path, columns: ["a"] });
    await using sink = await openSink(file, options);
    await sink.write(['{"a":1}']);
    const { size } = Deno.statSync(path);
    for (const kept of [1, 20, 26, 32]) {
      await sink.write(['{"a":"lost"}']);
      Deno.truncateSync(path, size + kept);
      await sink.write(['{"a":2}']);
      assertEquals(contentOf(path), "a\n1\n2\n");
      Deno.truncateSync(path, size);
    }
  }));

for (const compression of ["gzip", "zstd"]) {
  Deno.test(`http sink sends ${compression} that the http source can read`, async () => {
    const seen: string[] = [];
    await using server = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const coding = request.headers.get("content-encoding")!;
        const body = await decompressed(await request.bytes(), coding, 100);
        seen.push(coding, textOf(body));
        return new Response();
      },
    );
    const url = `http://127.0.0.1:${server.addr.port}`;
    await using sink = await openSink(
      http,
      optionsOf(httpSink, { url, format: "json", compression }),
    );
    await sink.write(["1", "2"]);
    assertEquals(seen, [compression, "[1,2]"]);
  });
}
