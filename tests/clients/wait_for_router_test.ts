import { assertEquals } from "@std/assert";
import { SourceClient } from "../../clients/source_client.ts";
import { RouterNotice, waitForRouter } from "../../clients/wait_for_router.ts";
import { Code, ConveyorError, messageOf } from "../../lib/base/errors.ts";
import { rejection } from "../fixtures/assertions/rejection.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { FakeRouter } from "../fixtures/routers/fake_router.ts";

/** Fails with each of `codes`, and then returns the number of attempts. */
function failing(...codes: readonly Code[]): () => Promise<number> {
  let attempts = 0;
  return () => {
    const code = codes[attempts++];
    if (code === undefined) return Promise.resolve(attempts);
    return Promise.reject(new ConveyorError(code, `attempt ${attempts}`));
  };
}

Deno.test("waitForRouter() retries while no router answers, and reports the first reason", async () => {
  const told: string[] = [];
  const attempts = await waitForRouter(
    {},
    new RouterNotice(
      (reason) => void told.push(messageOf(reason)),
      () => void told.push("answers"),
    ),
    failing(Code.Unavailable, Code.DeadlineExceeded),
  );
  assertEquals(attempts, 3);
  assertEquals(told, ["attempt 1", "answers"]);
});

Deno.test("RouterNotice reports each outage once, and again for another kind of error", () => {
  const told: string[] = [];
  const notice = new RouterNotice(
    (reason) => void told.push(messageOf(reason)),
    () => void told.push("answers"),
  );
  const fail = (code: Code, message: string): void =>
    notice.failed(new ConveyorError(code, message));
  fail(Code.Canceled, "the router ends");
  fail(Code.Unavailable, "nobody listens");
  fail(Code.PermissionDenied, "not this service");
  notice.answered();
  fail(Code.Unavailable, "away again");
  assertEquals(told, [
    "the router ends",
    "not this service",
    "answers",
    "away again",
  ]);
});

Deno.test("waitForRouter() ends on a permanent error, at its connect timeout, and when its signal aborts", async () => {
  const nothing = (): void => {
    throw new Error("nothing is waited for");
  };
  const never = new RouterNotice(nothing, nothing);
  await rejection(
    waitForRouter({}, never, failing(Code.InvalidArgument)),
    Code.InvalidArgument,
  );
  await rejection(
    waitForRouter({ connectTimeoutMs: 5 }, never, failing(Code.Unavailable)),
    Code.Unavailable,
  );
  const signal = AbortSignal.abort();
  await rejection(
    SourceClient.connect("http://127.0.0.1:1", "orders", { signal }),
    Code.Canceled,
  );
});

Deno.test(
  "SourceClient.connect() waits for a router that starts later",
  // grpc-js may still be dialling an address that it could not reach.
  { sanitizeOps: false, sanitizeResources: false },
  async () => {
    const address = `127.0.0.1:${freePort()}`;
    const connecting = SourceClient.connect(`http://${address}`, "orders");
    await using _router = await FakeRouter.start(address);
    await (await connecting).close();
  },
);
