/** The option `merge` under `once` and in a router: no run leaves a merge unfinished. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { stringify } from "yaml";
import { digest } from "../../../lib/connectors/shared/contract/digest.ts";
import { mergeAttemptsMax } from "../../../lib/connectors/shared/files/file_merger.ts";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { namesIn } from "./parquet_files.ts";

Deno.test("once merges the files of all partitions before it ends", async () => {
  const lines = Array.from(
    { length: 1_200 },
    (_, n) => `{"n":${n},"c":${n % 40}}`,
  );
  const file = {
    folder: "out",
    format: "parquet",
    partition_by: ["json.c"],
    merge: {},
  };
  using folder = new OnceFolder().write("in.jsonl", `${lines.join("\n")}\n`)
    .pipeline({
      read: { connector: { file: { path: "in.jsonl" } } },
      write: { connector: { file }, batch: { max_records: 400 } },
    });
  const { written, dead_letters } = await folder.once();
  assertEquals([written, dead_letters], [lines.length, 0]);
  const found: unknown[] = [];
  for (const below of folder.names("out")) {
    const [name, other] = folder.names(`out/${below}`);
    assertEquals(other, undefined);
    const bytes = Deno.readFileSync(`${folder.path}/out/${below}/${name}`);
    for (const row of (await binaryRowsOf("parquet", bytes)).flat()) {
      found.push(`${row}`.replace("}", `,"c":${below.slice("c=".length)}}`));
    }
  }
  assertEquals(found.sort(), lines.sort());
});

Deno.test("once waits for the server of a merge as long as --wait says", async () => {
  let requests = 0;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    ({ url }) => {
      if (url.includes("list-type")) return new Response("</ListBucketResult>");
      requests++;
      return new Response(null, { status: 503 });
    },
  );
  const s3 = {
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    bucket: "lake",
    access_key_id: "a",
    secret_access_key: "b",
    format: "parquet",
    merge: {},
  };
  using folder = new OnceFolder().write("in.jsonl", "").pipeline({
    r: { connector: { file: { path: "in.jsonl" } } },
    w: { connector: { s3 } },
  });
  const { error } = await folder.once("--wait 0s", 69);
  assertMatch(`${error}`, /^Stage "w" .* cannot merge .*answered 503/);
  assert(requests < mergeAttemptsMax, `${requests} requests`);
});

Deno.test("a router finishes the merge of a crashed run, although no record comes", async () => {
  const small = ["1.parquet", "2.parquet"];
  const large = `1-${digest(small).slice(0, 16)}.parquet`;
  const crash = (folder: string): string => {
    Deno.mkdirSync(`${folder}/out`);
    Deno.writeTextFileSync(`${folder}/in.jsonl`, "");
    for (const name of [large, ...small, `.merge-${digest(["p", "w", "1"])}`]) {
      const plan = JSON.stringify([large, ...small]);
      Deno.writeTextFileSync(`${folder}/out/${name}`, plan);
    }
    return `${folder}/out`;
  };
  const r = { connector: { file: { path: "in.jsonl" } } };
  const w = {
    connector: {
      file: {
        folder: "out",
        format: "parquet",
        merge: {},
        require_empty: false,
      },
    },
  };
  using folder = new OnceFolder().pipeline({ r, w });
  crash(folder.path);
  await folder.once();
  assertEquals(folder.names("out"), [large]);

  await using router = await HostedRouter.start();
  const out = crash(router.folder);
  await router.apply(stringify({
    id: "p",
    enabled: true,
    stages: [{ id: "r", ...r }, { id: "w", ...w }],
    edges: ["r -> w"],
  }));
  await until(() => `${namesIn(out)}` === large);
});
