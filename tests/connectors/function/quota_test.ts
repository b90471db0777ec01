/** Goal: records that always get 429 become dead letters with the server's reason. That takes the minute of a quota. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  answeredIn,
  askingFolder,
  numberIn,
  numbersTo,
} from "../../fixtures/drivers/asking_folder.ts";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";

Deno.test("records that a server always refuses hold no others", async () => {
  const check = async (
    headers: HeadersInit,
    stage: object,
    bad = [5, 6, 7],
    keys = 0,
  ): Promise<void> => {
    const isBad = (n: number): boolean => bad.includes(n);
    await using api = new LoopbackApi((url) =>
      isBad(numberIn(url))
        ? new Response("Request too large", { status: 429, headers })
        : new Response("fine")
    );
    using folder = askingFolder(api, { rows: 40, keys, stage });
    const { stdout, stderr } = await folder.run("once p.yaml");
    assertEquals(
      answeredIn(folder),
      numbersTo(40).filter((n) => !isBad(n)),
      stderr,
    );
    assertStringIncludes(stdout + stderr, "answered 429: Request too large");
  };
  await Promise.all([
    check({}, { batch: { max_records: 2 } }),
    check({ "retry-after": "1" }, {}),
    check({}, {}, [39]),
    check({ "retry-after": "1" }, {}, [0], 1),
  ]);
});
