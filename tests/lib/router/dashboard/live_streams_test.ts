import { assertEquals, assertThrows } from "@std/assert";
import {
  LiveStreams,
  streamsMax,
} from "../../../../lib/router/dashboard/live_streams.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";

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

Deno.test("LiveStreams shares a frame only between browsers with the same limits", async () => {
  let made = 0;
  const streams = new LiveStreams((_, reach) =>
    Promise.resolve(`${reach?.patterns ?? "all"} ${++made}`)
  );
  const readers = [undefined, reachOf("a*"), reachOf("b"), reachOf("a*")]
    .map((reach) => streams.open("", () => true, reach).getReader());
  const read = () =>
    Promise.all(
      readers.map(async (reader) =>
        new TextDecoder().decode((await reader.read()).value).split('"')[1]
      ),
    );
  await read();
  await streams.update();
  assertEquals(await read(), ["all 5", "a* 6", "b 7", "a* 6"]);
});

Deno.test("LiveStreams drops a frame if the login has changed while it was made", async () => {
  let mayRead = true;
  const streams = new LiveStreams(() => Promise.resolve(mayRead = false));
  assertEquals(await new Response(streams.open("", () => mayRead)).text(), "");
});
