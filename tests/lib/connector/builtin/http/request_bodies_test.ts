import { assertEquals, assertRejects } from "@std/assert";
import { RequestBodies } from "../../../../../lib/connector/builtin/http/request_bodies.ts";
import { openRequestBytesMax } from "../../../../../lib/connector/limits.ts";

/** Without bytes, the body never arrives. */
function requestOf(bytes?: Uint8Array, headers = {}): Request {
  const body = bytes ? ReadableStream.from([bytes]) : new ReadableStream();
  return new Request("http://127.0.0.1/", { method: "POST", body, headers });
}

Deno.test("RequestBodies refuses each late body, and then keeps no timer", async () => {
  const bodies = new RequestBodies(100, 5);
  await bodies.read(requestOf(new Uint8Array(1)));
  for (const headers of [{}, { "content-length": "9" }]) {
    await assertRejects(
      () => bodies.read(requestOf(undefined, headers)),
      Error,
      "in time",
    );
  }
});

Deno.test("RequestBodies counts a body until it is released or refused", async () => {
  const all = new Uint8Array(openRequestBytesMax);
  const bodies = new RequestBodies(all.length, 5);
  const small = () =>
    bodies.read(requestOf(undefined, { "content-length": "1" }));
  await assertRejects(small, Error, "in time");
  const body = await bodies.read(requestOf(all));
  await assertRejects(small, Error, "Too many");
  await assertRejects(() => bodies.read(requestOf(all)), Error, "Too many");
  bodies.release(body);
  assertEquals((await bodies.read(requestOf(all))).length, all.length);
  bodies.close();
  await assertRejects(small, Error, "stopping");
});
