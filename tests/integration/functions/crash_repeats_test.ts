/** Goal: a crash of a function repeats the requests of its call only once. Method: a server notes each request. */
import { assertEquals } from "@std/assert";
import { type OnceStage, runOnce } from "@conveyor/grpc";
import { inFolder } from "../../fixtures/process/in_folder.ts";

/** Row 3 ends the process after its request. The server is away for the request with the number `awayAt`. */
async function requestsOf(stage: OnceStage, awayAt = 0): Promise<string> {
  let requests = "";
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      requests += await request.text();
      return new Response(null, {
        status: requests.length === awayAt ? 503 : 200,
      });
    },
  );
  const host = `127.0.0.1:${server.addr.port}`;
  const code = `export default async (record) => {
    await fetch("http://${host}", { method: "POST", body: record.text });
    const kept = [];
    while (record.json === 3) kept.push(new Array(1e6).fill(1));
    return record;
  }`;
  const arrived: number[] = [];
  const stages: OnceStage[] = [
    { id: "in", source: [1, 2, 3, 4] },
    {
      id: "work",
      function: {
        code,
        hosts: [host],
        concurrency: 1,
        memory_mib: 64,
        timeout: "2m",
      },
      batch: { max_records: 4, linger: "10s" },
      retry: { max_attempts: 3, initial_backoff: "1ms" },
      ...stage,
    },
    { id: "out", sink: ({ json }) => arrived.push(json) },
  ];
  await inFolder(async (folder) => {
    using stack = new DisposableStack();
    stack.adopt(Deno.cwd(), Deno.chdir);
    Deno.chdir(folder);
    const edges = ["in -> work -> out"];
    await runOnce({ id: "p", stages, edges }, { onWarning: () => {} });
  });
  assertEquals(arrived, [1, 2, 4]);
  return requests;
}

Deno.test("with on_error, a record that has crashed its function runs once for each attempt", async () => {
  assertEquals(
    await requestsOf({ on_error: "dead_letter" }),
    "123" + "123" + "333" + "4",
  );
});

Deno.test("an outage during the search for a crash keeps the results before it", async () => {
  const requests = await requestsOf({ on_error: "dead_letter" }, 5);
  assertEquals(requests.slice(0, 6), "123" + "12" + "2");
});
