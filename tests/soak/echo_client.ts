/**
 * A client in its own process, which a GOAWAY of its server may crash. Arguments:
 *
 * - `sessions PORT SESSIONS CALLS`: connects, calls and closes repeatedly, and prints a line after each
 *   session. Every second session has all its calls in flight at once.
 * - `steady PORT`: calls over one channel until its standard input ends. It prints "up" when calls start to
 *   succeed, and "down" when they start to fail.
 */
import { Buffer } from "node:buffer";
import { grpc } from "../../lib/core/net/runtime/grpc.ts";
import { call, dial } from "./echo.ts";
import { say } from "./lines.ts";

const [mode, port, ...counts] = Deno.args;

async function runSessions(sessions: number, calls: number): Promise<void> {
  for (let session = 0; session < sessions; session++) {
    const client = dial(grpc, Number(port));
    const pending: Promise<Buffer>[] = [];
    for (let i = 0; i < calls; i++) {
      pending.push(call(client, "echo", Buffer.of(i)));
      if (session % 2 === 0) await pending[i];
    }
    await Promise.all(pending);
    client.close();
    say("closed");
  }
}

async function runSteady(): Promise<void> {
  const client = dial(grpc, Number(port));
  let state = "";
  while (true) {
    const now = await call(client, "echo", Buffer.of(1))
      .then(() => "up", () => "down");
    if (now !== state) say(state = now);
    // Calls may fail at once, so the client gets time to reconnect.
    if (now === "down") await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

if (mode === "sessions") {
  // Ends without Deno.exit(), which would cut off the last GOAWAY.
  await runSessions(Number(counts[0]), Number(counts[1]));
} else {
  runSteady();
  for await (const _ of Deno.stdin.readable);
  Deno.exit();
}
