/** Goal: `once` and `peek` work between pipes and on downloads. Method: lines of a shell, and the rows at the target. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import { DownloadServer } from "../../fixtures/mocks/download_server.ts";
import { Authority, opensslMissing } from "../../fixtures/net/authority.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

const from = (path: string) => ({
  connector: { file: { path, types: "infer" } },
});
const stdout = { connector: { stdout: {} } };

function loading(path: string, more: object = {}): OnceFolder {
  const sqlite = { path: "a.db", table: "t", create: true, ...more };
  return new OnceFolder()
    .pipeline({ read: from(path), out: { connector: { sqlite } } });
}

function sumsIn({ path }: OnceFolder): unknown[] {
  using database = new DatabaseSync(`${path}/a.db`);
  return Object.values(
    database.prepare("select count(*), sum(id) from t").get()!,
  );
}

Deno.test("once reads standard input and each kind of pipe", async () => {
  const lines = {
    "-": "cat in | gzip | conveyor once p.yaml",
    "/dev/stdin": "cat in | conveyor once p.yaml",
    "fifo": "mkfifo fifo; cat in > fifo & conveyor once p.yaml",
    "/dev/fd/11": "conveyor once p.yaml 11< <(cat in)",
  };
  for (const [path, line] of Object.entries(lines)) {
    using folder = loading(path).write("in", "id,name\n1,Ann\n2,Bo\n");
    const { code, stderr } = await folder.script(line);
    assertEquals([code, sumsIn(folder)], [0, [2, 3]], stderr);
    assert(!/warn/i.test(stderr.replace(/.*a second row.*/, "")), stderr);
  }
});

Deno.test("a pipe of Parquet leaves no temporary file, also if it is cut", async () => {
  using folder = loading("-", { replace: true });
  Deno.writeFileSync(`${folder.path}/in`, await parquetOf([{ id: 7 }]));
  assertEquals((await folder.script("cat in | conveyor once p.yaml")).code, 0);
  const cut = await folder.script("head -c -9 in | conveyor once p.yaml");
  assertEquals([cut.code, sumsIn(folder)], [78, [1, 7]], cut.stderr);
  assertEquals(folder.names().filter((name) => /conveyor/.test(name)), []);
});

Deno.test("a stray quote in a long pipe costs one row, whose dead letter can be replayed", async () => {
  using folder = loading("-");
  const { code, stderr } = await folder.script(
    `(echo 'id,name'; echo '0,"x'; seq -f "%g,$(printf %0999d 0)" 9000) | conveyor once p.yaml`,
  );
  assertEquals([code, sumsIn(folder)], [1, [9_000, 40_504_500]], stderr);
  const file = /kept in (\S+):/.exec(stderr)![1]!;
  folder.edit(file, '0,\\"x', "0,x");
  await folder.follow({ code, stderr, stdout: "" }, "replay them");
  assertEquals(sumsIn(folder)[0], 9_001);
});

Deno.test("a sink that is away for a moment gets each row of a pipe once", async () => {
  const ids: number[] = [];
  let calls = 0;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const text = await request.text();
      if (++calls >= 2 && calls <= 4) return new Response("", { status: 503 });
      ids.push(...text.match(/\d+/g)!.map(Number));
      return new Response("");
    },
  );
  const http = { url: `http://127.0.0.1:${server.addr.port}`, format: "jsonl" };
  using folder = new OnceFolder()
    .pipeline({ read: from("-"), out: { connector: { http } } });
  const { code, stderr } = await folder
    .script("(echo id; seq 60000) | conveyor once p.yaml");
  assertEquals([code, ids.length, new Set(ids).size], [0, 6e4, 6e4], stderr);
});

Deno.test("a download that is cut replaces nothing, and shows no secret", async () => {
  await using server = new DownloadServer();
  const body = `id\n${"5\n".repeat(400_000)}`;
  server.files["/a.csv"] = [
    { body: "id\n1\n2\n" },
    { body, headers: { "content-length": body.length + 2 } },
  ];
  const url = server.url("/a.csv?sig=secret", "ann:secret@");
  using folder = loading(url, { replace: true });
  assertEquals((await folder.run("once p.yaml")).code, 0);
  const { code, stderr } = await folder.run("once p.yaml");
  assertEquals([code, sumsIn(folder)], [78, [2, 3]], stderr);
  assertMatch(stderr, /a\.csv": the download was cut/);
  assert(!stderr.includes("secret"), stderr);
});

testOrSkip(
  opensslMissing,
  "a download by HTTPS works with the variable that its error names",
  async () => {
    using folder = new OnceFolder();
    const authority = await Authority.create(folder.path, "ca");
    const { certFile, keyFile } = await authority.issue("files");
    await using server = Deno.serve({
      hostname: "127.0.0.1",
      port: 0,
      cert: Deno.readTextFileSync(certFile),
      key: Deno.readTextFileSync(keyFile),
      onListen: () => {},
    }, () => new Response("id\n1\n2\n"));
    const line =
      `conveyor copy https://127.0.0.1:${server.addr.port}/t.csv a.db`;
    const [, name] = /in the variable (\w+)/
      .exec((await folder.script(line)).stderr)!;
    const { code, stderr } = await folder.script(`${name}=ca.pem ${line}`);
    assertEquals([code, sumsIn(folder)], [0, [2, 3]], stderr);
  },
);

Deno.test("peek and head end an endless pipe", async () => {
  using folder = new OnceFolder().pipeline({ read: from("-"), out: stdout });
  const peeked = await folder.script(
    "(echo a,b; yes 1,2) | conveyor peek p.yaml",
  );
  assertEquals(peeked.code, 0, peeked.stderr);
  assertEquals(
    await folder.script(
      `yes '{"a":1}' | conveyor once p.yaml | head -1; exit \${PIPESTATUS[1]}`,
    ),
    { code: 141, stdout: '{"a":1}\n', stderr: "" },
  );
  assertEquals(folder.names(), ["p.yaml"]);
});

Deno.test("a run says that head has left, if another sink lacks the rest", async () => {
  const file = { connector: { file: { path: "out.jsonl" } } };
  using folder = new OnceFolder().pipeline(
    { read: from("-"), stdout, file },
    { edges: ["read -> stdout", "read -> file"] },
  );
  const { stderr } = await folder
    .script(`yes '{"a":1}' | conveyor once p.yaml | head -1`);
  assertMatch(stderr, /Stopped at stage "stdout": .*Broken pipe/);
});

Deno.test("a signal ends a run whose pipe is silent", async () => {
  using folder = loading("fifo");
  await folder.script("mkfifo fifo");
  await using run = folder.start("once p.yaml");
  using _writer = await Deno.open(`${folder.path}/fifo`, { write: true });
  run.signal("SIGINT");
  assertEquals(await run.ended(), 69);
});

Deno.test("a router refuses a stream, and once refuses two readers of standard input", async () => {
  using folder = loading("-");
  await using router = folder
    .start("serve --listen-addr 127.0.0.1:0 --http-addr off");
  const apply = `apply -f p.yaml --router ${await router.url()}`;
  await folder.script("mkfifo fifo");
  for (const path of ["-", "fifo", "http://127.0.0.1/a.csv"]) {
    folder.pipeline({ read: from(path), out: stdout });
    const { code, stderr } = await folder.run(apply);
    assertEquals(code, 64, stderr);
    assertMatch(stderr, /read only once.*"conveyor once"/);
  }
  folder.pipeline(
    { a: from("-"), b: from("/dev/stdin"), out: stdout },
    { edges: ["a -> out", "b -> out"] },
  );
  const { stderr } = await folder.run("once p.yaml");
  assertMatch(stderr, /"b"\) reads standard input, as "a" does/);
});
