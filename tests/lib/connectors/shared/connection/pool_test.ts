/** Goal: a stage that has finished leaves its server no connection. Method: connections that log in on command. */
import { assertEquals } from "@std/assert";
import { nextTurn } from "../../../../../lib/base/pause.ts";
import {
  joinPool,
  type Pooled,
} from "../../../../../lib/connectors/shared/connection/pool.ts";
import { Shared } from "../../../../../lib/connectors/shared/connection/shared.ts";

Deno.test("a pool that shrinks also ends a login that no call waits for", async () => {
  const logins = [nextTurn(), new Promise<void>(() => {})];
  let open = 0;
  const connections = joinPool<Pooled>(new Shared(), "db", {
    server: "db",
    open() {
      const login = logins[open++]!;
      return { ready: () => login, close: () => void open-- };
    },
  });
  const call = { timeoutMs: 10_000 };
  let second: Promise<void> | undefined;
  await connections.use(() => {
    second = connections.use(() => Promise.resolve(), call);
    return Promise.resolve();
  }, call);
  await second;
  assertEquals(open, 2);
  await connections.shrink!();
  assertEquals(open, 0);
  await connections.close();
});
