import { gzipSync } from "node:zlib";
import { assertEquals, assertRejects } from "@std/assert";
import {
  openRequestBytesMax,
  requestBodyMs,
} from "../../../../../lib/connectors/shared/http/limits.ts";
import {
  RequestBodies,
  smallBodyBytesMax,
} from "../../../../../lib/connectors/shared/http/request_bodies.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

/** Without bytes, the body never arrives. */
function requestOf(bytes?: Uint8Array, headers = {}): Request {
  const body = bytes ? ReadableStream.from([bytes]) : new ReadableStream();
  return new Request("http://127.0.0.1/", { method: "POST", body, headers });
}

Deno.test("RequestBodies refuses each late body, and then keeps no timer", async () => {
  const time = new ManualTime();
  const bodies = new RequestBodies(100, time);
  await bodies.read(requestOf(new Uint8Array(1)));
  const statuses: number[] = [];
  for (const headers of [{}, { "content-length": "9" }]) {
    await time.advance(1);
    bodies.read(requestOf(undefined, headers))
      .catch(({ status }) => statuses.push(status));
  }
  await time.advance(requestBodyMs - 1);
  assertEquals([statuses, time.waiting], [[408], 1]);
  await time.advance(1);
  assertEquals([statuses, time.waiting], [[408, 408], 0]);
});

Deno.test("RequestBodies counts a body until it is released or refused", async () => {
  const all = new Uint8Array(openRequestBytesMax);
  const time = new ManualTime();
  const bodies = new RequestBodies(all.length, time);
  const small = () =>
    bodies.read(requestOf(undefined, { "content-length": "1" }));
  await Promise.all([
    assertRejects(small, Error, "in time"),
    time.advance(requestBodyMs),
  ]);
  const body = await bodies.read(requestOf(all));
  await assertRejects(small, Error, "Too many");
  await assertRejects(() => bodies.read(requestOf(all)), Error, "Too many");
  bodies.release(body);
  assertEquals(body.length, 0, "its memory is freed");
  const next = await bodies.read(
    requestOf(new Uint8Array(openRequestBytesMax)),
  );
  assertEquals(next.length, openRequestBytesMax);
  bodies.close();
  await assertRejects(small, Error, "stopping");
});

Deno.test("RequestBodies counts a body at its size after decompression", async () => {
  const size = openRequestBytesMax / 8;
  const packed = gzipSync(new Uint8Array(size), { level: 1 });
  const bodies = new RequestBodies(size);
  const read = await Promise.all(
    Array.from(
      { length: 8 },
      () => bodies.read(requestOf(new Uint8Array(packed))),
    ),
  );
  const results = await Promise.all(
    read.map((body) =>
      bodies.decompress(body, "gzip").then(
        ({ length }) => length,
        ({ status }) => status,
      )
    ),
  );
  assertEquals(results.toSorted((a, b) => a - b), [
    429,
    ...Array(7).fill(size),
  ]);
  bodies.release(read[results.indexOf(size)]!);
  const again = await bodies.decompress(read[results.indexOf(429)]!, "gzip");
  assertEquals(again.length, size);
  bodies.close();
});

Deno.test("RequestBodies answers 413 above both limits, because a retry cannot help, and gives all room back", async () => {
  const cases = [
    { excess: 0, held: 0, expected: 200 },
    { excess: 1, held: 0, expected: 413 },
    { excess: 0, held: openRequestBytesMax, expected: 429 },
    { excess: 1, held: openRequestBytesMax, expected: 413 },
  ];
  for (const bytesMax of [1, smallBodyBytesMax, smallBodyBytesMax + 1]) {
    for (const { excess, held, expected } of cases) {
      const bodies = new RequestBodies(bytesMax, new ManualTime());
      bodies.backlog.add(held);
      const size = bytesMax + excess;
      const request = requestOf(new Uint8Array(size), {
        "content-length": `${size}`,
      });
      const status = await bodies.read(request)
        .then((body) => bodies.release(body))
        .then(() => 200, ({ status }) => status);
      assertEquals(
        [status, bodies.backlog.bytes],
        [expected, held],
        `${size} of ${bytesMax} bytes`,
      );
    }
  }
});
