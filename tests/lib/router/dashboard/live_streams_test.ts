import { assertEquals, assertThrows } from "@std/assert";
import { streamsMax } from "../../../../lib/router/dashboard/limits.ts";
import { LiveStreams } from "../../../../lib/router/dashboard/live_streams.ts";

Deno.test("LiveStreams queues one frame for a stalled browser, and ends with its login", async () => {
  const streams = new LiveStreams(() => Promise.resolve("a\n\nb"));
  let mayRead = true;
  const stream = streams.open("", () => mayRead);
  await Promise.resolve();
  for (let n = 0; n < 5; n++) await streams.update();
  mayRead = false;
  await streams.update();
  assertEquals(await new Response(stream).text(), 'data: "a\\n\\nb"\n\n');
});

Deno.test("LiveStreams refuses streams above the limit until one is closed", async () => {
  const streams = new LiveStreams(() => Promise.resolve({}));
  const open = () => streams.open("", () => true);
  const [first] = Array.from({ length: streamsMax }, open);
  assertThrows(open, Error, "100 are open already");
  await first!.cancel();
  open();
  streams.close();
  assertEquals(streams.isWatched, false);
});
