import { assertEquals } from "@std/assert";
import { optionsFor } from "../../../../../lib/router/hosting/worker/thread.ts";

Deno.test("a Worker with hosts can start a child process only if its connector needs one", async () => {
  const program =
    'postMessage(Deno.permissions.querySync({ name: "run" }).state === "granted")';
  for (const mayRun of [undefined, true]) {
    const worker = new Worker(
      `data:text/javascript,${program}`,
      optionsFor([], mayRun),
    );
    const { data } = await new Promise<MessageEvent>((go) =>
      worker.onmessage = go
    );
    worker.terminate();
    assertEquals(data, mayRun ?? false);
  }
});
