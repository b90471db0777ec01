/** Goal: a record at which a function's server fails waits, and no finished request is repeated. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  answeredIn,
  askingFolder,
  numberIn,
  numbersTo,
} from "../../fixtures/drivers/asking_folder.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";

const failure = () => new Response("no way", { status: 500 });

for (const keys of [0, 1]) {
  Deno.test(`a failing record repeats no finished POST, with ${keys} keys`, async () => {
    let failuresLeft = 30;
    await using api = new LoopbackApi((url) =>
      numberIn(url) === 5 && failuresLeft-- > 0
        ? failure()
        : new Response("sent")
    );
    const stage = { retry: { initial_backoff: "1ms", max_backoff: "2ms" } };
    using folder = askingFolder(api, { rows: 12, keys, stage, method: "POST" });
    const { stderr } = await folder.run("once p.yaml");
    assertEquals(
      api.requests.filter((path) => path !== "/5").sort(),
      numbersTo(12).toSpliced(5, 1).map((n) => `/${n}`).sort(),
    );
    assertEquals(answeredIn(folder), numbersTo(12), stderr);
  });
}

Deno.test("once names on_error if it gives up at a record", async () => {
  await using api = new LoopbackApi((url) =>
    numberIn(url) === 5 ? failure() : new Response("sent")
  );
  using folder = askingFolder(api, { rows: 6, method: "POST" });
  const { stderr } = await folder.run("once p.yaml --wait 2s");
  assertEquals(answeredIn(folder), numbersTo(5), stderr);
  assertStringIncludes(stderr, "on_error: dead_letter");
});
